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
