import type { NodeFacts } from './facts.ts';

interface Tolerance {
  readonly managers: number;
  readonly reachable: number;
  /** How many more managers can fail before quorum is lost. */
  readonly tolerance: number;
}

function toleranceOf(managers: number, reachable: number): Tolerance {
  const majority = Math.floor(managers / 2) + 1;
  return { managers, reachable, tolerance: Math.max(0, reachable - majority) };
}

export function faultTolerance(nodes: readonly NodeFacts[]): Tolerance {
  const managers = nodes.filter((node) => node.manager !== undefined);
  const reachable = managers.filter((node) => node.manager?.reachability !== 'unreachable').length;
  return toleranceOf(managers.length, reachable);
}

/** Returns the fault tolerance after promoting `node`, or after adding a new, reachable manager. */
export function faultToleranceWith(nodes: readonly NodeFacts[], node?: NodeFacts): Tolerance {
  const { managers, reachable } = faultTolerance(nodes);
  const isReachable = node === undefined || node.status.state === 'ready';
  return toleranceOf(managers + 1, reachable + (isReachable ? 1 : 0));
}

export function faultToleranceWithout(nodes: readonly NodeFacts[], node: NodeFacts): Tolerance {
  return faultTolerance(nodes.filter(({ id }) => id !== node.id));
}

/** Returns why a voter cannot leave the Raft group now. The leader enforces this rule, and the console predicts it. */
export function voterRemovalObstacle(
  remaining: readonly { readonly isReachable: boolean }[],
): 'lastManager' | 'quorum' | undefined {
  if (remaining.length === 0) {
    return 'lastManager';
  }
  const reachable = remaining.filter(({ isReachable }) => isReachable).length;
  return reachable > remaining.length / 2 ? undefined : 'quorum';
}

/** Returns why the leader would refuse to demote a node, or to remove it by force. */
export function departureObstacle(
  verb: 'demote' | 'remove',
  node: NodeFacts,
  nodes: readonly NodeFacts[],
): 'lastManager' | 'quorum' | 'leader' | undefined {
  if (node.manager === undefined) {
    return undefined;
  }
  const remaining = nodes.flatMap(({ id, manager }) =>
    id === node.id || manager === undefined ? [] : [{ isReachable: manager.reachability === 'reachable' }],
  );
  return (
    voterRemovalObstacle(remaining) ?? (verb === 'remove' && node.manager.isLeader ? 'leader' : undefined)
  );
}
