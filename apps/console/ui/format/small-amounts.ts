/** Smaller amounts are shown in millicores. */
const MILLICORES_BELOW = 0.1;
const MILLICORES_MIN = 0.1;
const SHARE_MIN = 0.01;

/** A number to display. A positive amount that would be rounded to zero is shown as an upper bound, such as `<1%`. */
interface Shown {
  readonly prefix: '' | '<';
  readonly value: number;
}

function atLeast(value: number, min: number): Shown {
  return value > 0 && value < min ? { prefix: '<', value: min } : { prefix: '', value };
}

/** Splits a number of CPUs into a readable number and a unit. `reference` selects the unit, so that ticks share one. */
export function scaleCpus(
  cpus: number,
  reference = cpus,
): Shown & { readonly unit: 'cpu' | 'milliCpu'; readonly digits: number } {
  if (reference === 0 || reference >= MILLICORES_BELOW) {
    return { prefix: '', value: cpus, unit: 'cpu', digits: 2 };
  }
  const shown = atLeast(cpus * 1000, MILLICORES_MIN);
  return { ...shown, unit: 'milliCpu', digits: shown.value < 10 ? 1 : 0 };
}

/** Prepares a fraction for display in whole percent. */
export function scaleShare(share: number): Shown {
  return atLeast(share, SHARE_MIN);
}
