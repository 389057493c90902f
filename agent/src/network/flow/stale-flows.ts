import type { ClusterNetworkState } from '../state/state.ts';
import type { Flow } from './conntrack-message.ts';

const UDP = 17;

/** Addresses of tasks as flows see them: whether new ones go there. */
export type FlowTargets = ReadonlyMap<string, 'serving' | 'ending'>;

/** Addresses whose flows have to end. */
export interface Stale {
  /** The task serves no more. Its datagrams go elsewhere; connections are its own to end. */
  readonly left: ReadonlySet<string>;
  /** The task is gone, or was replaced and its host is not heard of: whoever waits for it waits for nothing. */
  readonly gone: ReadonlySet<string>;
}

export function flowTargets({ self, peers, endpoints }: ClusterNetworkState): FlowTargets {
  const ready = new Set([self.nodeId, ...peers.filter(({ isReady }) => isReady).map(({ nodeId }) => nodeId)]);
  const targets = new Map<string, 'serving' | 'ending'>();
  for (const { address, nodeId, isServing } of endpoints) {
    if (isServing) {
      targets.set(address, 'serving');
    } else if (ready.has(nodeId)) {
      targets.set(address, 'ending');
    }
  }
  return targets;
}

export function staleBetween(before: FlowTargets, after: FlowTargets): Stale {
  const left = new Set<string>();
  const gone = new Set<string>();
  for (const [address, state] of before) {
    const now = after.get(address);
    if (now === undefined) {
      gone.add(address);
    } else if (state === 'serving' && now === 'ending') {
      left.add(address);
    }
  }
  return { left, gone };
}

/** Whether a flow is bound to a task that it must not wait for any more. */
export function isStale({ protocol, source, destination, answerer }: Flow, { left, gone }: Stale): boolean {
  return (
    gone.has(answerer) ||
    gone.has(source) ||
    // The kernel chose this task for a service's address or port, and would go on sending there.
    (protocol === UDP && answerer !== destination && left.has(answerer))
  );
}
