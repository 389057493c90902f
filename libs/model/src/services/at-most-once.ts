import { hasAutomaticFailover } from './task-lease.ts';

/** With this service label set to `true`, a task starts only when its predecessor is known to have stopped. */
export const AT_MOST_ONCE_LABEL = 'skep.at-most-once';

export function hasAtMostOnceLabel(spec: {
  readonly labels?: Readonly<Record<string, string>> | undefined;
}): boolean {
  return spec.labels?.[AT_MOST_ONCE_LABEL] === 'true';
}

/** Whether the labels of a service forbid two tasks in one slot at any time. */
export const runsOncePerSlot = (spec: Parameters<typeof hasAtMostOnceLabel>[0]): boolean =>
  hasAtMostOnceLabel(spec) || hasAutomaticFailover(spec);
