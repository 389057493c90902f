import { dualStacksOf } from '../state/ipv6-overlays.ts';
import type { ClusterNetworkState } from '../state/state.ts';
import type { Flow } from './conntrack-message.ts';

const UDP = 17;

/** Task addresses, and whether each receives new flows. */
export type FlowTargets = ReadonlyMap<string, 'serving' | 'ending'>;

/** Addresses whose conntrack entries must be deleted. */
export interface Stale {
  /** The task has stopped serving. Its UDP flows move elsewhere, and it closes its TCP connections itself. */
  readonly left: ReadonlySet<string>;
  /** The task is gone, or was replaced while its host is unreachable, so its peers would wait until they time out. */
  readonly gone: ReadonlySet<string>;
}

export function flowTargets({ self, peers, networks, endpoints }: ClusterNetworkState): FlowTargets {
  const ready = new Set([self.nodeId, ...peers.filter(({ isReady }) => isReady).map(({ nodeId }) => nodeId)]);
  const targets = new Map<string, 'serving' | 'ending'>();
  const mappings = dualStacksOf(networks);
  for (const { address, networkId, nodeId, isServing } of endpoints) {
    if (isServing || ready.has(nodeId)) {
      const ipv6 = mappings.get(networkId)?.toIpv6(address);
      for (const one of ipv6 === undefined ? [address] : [address, ipv6]) {
        targets.set(one, isServing && ready.has(nodeId) ? 'serving' : 'ending');
      }
    }
  }
  return targets;
}

export function staleBetween(before: FlowTargets, after: FlowTargets): Stale {
  const left = new Set<string>();
  const gone = new Set<string>();
  for (const [address, state] of before) {
    const current = after.get(address);
    if (current === undefined) {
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
