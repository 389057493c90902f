import type { Changes } from '../state/ledger.ts';
import type { Flow } from './conntrack-message.ts';

const UDP = 17;

/** Whether the address of a task receives new flows. */
export type FlowTarget = 'serving' | 'ending';

/** Addresses whose conntrack entries must be deleted. */
export interface Stale {
  /** The task has stopped serving. Its UDP flows move elsewhere, and it closes its TCP connections itself. */
  readonly left: ReadonlySet<string>;
  /** The task is gone, or was replaced while its host is unreachable, so its peers would wait until they time out. */
  readonly gone: ReadonlySet<string>;
}

/** Returns undefined for a task that counts as gone. */
export function flowTargetOf(isServing: boolean, isNodeReady: boolean): FlowTarget | undefined {
  if (isServing && isNodeReady) {
    return 'serving';
  }
  return isServing || isNodeReady ? 'ending' : undefined;
}

export function staleBetween(before: Changes<FlowTarget>, after: ReadonlyMap<string, FlowTarget>): Stale {
  const left = new Set<string>();
  const gone = new Set<string>();
  for (const [address, state] of before) {
    const current = after.get(address);
    if (state !== undefined && current === undefined) {
      gone.add(address);
    } else if (state === 'serving' && current === 'ending') {
      left.add(address);
    }
  }
  return { left, gone };
}

/** Whether a flow is bound to a task that has stopped serving it. */
export function isStale(
  { protocol, source, destination, replySource }: Flow,
  { left, gone }: Stale,
): boolean {
  return (
    gone.has(replySource) ||
    gone.has(source) ||
    // DNAT chose this task for a VIP or published port and would keep sending there.
    (protocol === UDP && replySource !== destination && left.has(replySource))
  );
}
