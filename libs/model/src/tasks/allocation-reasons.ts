/** The reason codes of a task that waits for an address or a port. */
export const ALLOCATION_REASONS: ReadonlySet<string> = new Set([
  'sched.network',
  'sched.networkMissing',
  'sched.subnet',
  'sched.staticAddress',
  'sched.portRange',
]);
