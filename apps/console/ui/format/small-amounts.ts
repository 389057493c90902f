const CPUS_MIN = 0.0001;
const SHARE_MIN = 0.01;

/** A number to display. A positive amount that would be rounded to zero is shown as an upper bound, such as `<1%`. */
interface Shown {
  readonly prefix: '' | '<';
  readonly value: number;
}

function atLeast(value: number, min: number): Shown {
  return value > 0 && value < min ? { prefix: '<', value: min } : { prefix: '', value };
}

/** Prepares a number of CPUs for display. `reference` selects the precision, so that the ticks of an axis share one. */
export function scaleCpus(cpus: number, reference = cpus): Shown & { readonly digits: number } {
  return { ...atLeast(cpus, CPUS_MIN), digits: reference < 0.01 ? 4 : reference < 0.1 ? 3 : 2 };
}

/** Prepares a fraction for display in whole percent. */
export function scaleShare(share: number): Shown {
  return atLeast(share, SHARE_MIN);
}
