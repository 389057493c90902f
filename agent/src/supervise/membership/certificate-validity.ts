interface Validity {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A certificate is renewed at half its lifetime, and at once if a clock that was ahead issued it. */
export function isRenewalDue({ fromMs, toMs }: Validity, nowMs: number): boolean {
  return nowMs < fromMs || nowMs > fromMs + (toMs - fromMs) / 2;
}

/** Describes a node certificate that is invalid by this host's clock. */
export function validityProblem({ fromMs, toMs }: Validity, nowMs: number): string | undefined {
  if (fromMs <= nowMs && nowMs <= toMs) {
    return undefined;
  }
  const format = (atMs: number): string => new Date(atMs).toISOString().replace(/\.\d+/, '');
  const dates = nowMs < fromMs ? `is not valid before ${format(fromMs)}` : `expired at ${format(toMs)}`;
  return `the node certificate ${dates}, and this host's time is ${format(nowMs)}; check the clocks of this host and the managers`;
}
