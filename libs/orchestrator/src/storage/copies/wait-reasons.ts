import type { Volume } from '@skep/model';
import type { ReadTx } from '@skep/store';

import type { Explanation } from '../../placement/scheduler/explain.ts';
import type { CopyProblem } from './copy-problems.ts';

/** Whether the node of a copy can run a task, and why not. */
export type CopyNodeState = 'ready' | 'paused' | 'drained' | 'down' | 'removed';

/** A disconnected node still serves its copy, so it counts as ready. */
export function copyNodeState(tx: ReadTx, { nodeId }: Pick<Volume, 'nodeId'>): CopyNodeState {
  const node = tx.get('node', nodeId);
  if (node === undefined) {
    return 'removed';
  }
  if (node.status.state === 'down') {
    return 'down';
  }
  return ({ active: 'ready', pause: 'paused', drain: 'drained' } as const)[node.spec.availability];
}

/** Whether the node of a copy is down or removed. */
export const isCopyLost = (tx: ReadTx, copy: Pick<Volume, 'nodeId'>): boolean =>
  ['down', 'removed'].includes(copyNodeState(tx, copy));

export const nodeNames = (copies: readonly Volume[]): string =>
  copies
    .map(({ nodeName }) => nodeName)
    .sort()
    .join(', ');

function waiting(code: string, params: Record<string, string>, text: string): Explanation {
  return { text: `no suitable node (${text})`, reason: { code: `sched.${code}`, params }, counts: {} };
}

const UNAVAILABLE = {
  paused: ['volumeNodePaused', 'is paused'],
  drained: ['volumeNodeDrained', 'is drained'],
  down: ['volumeNodeDown', 'is down'],
  removed: ['volumeNodeRemoved', 'was removed'],
} as const;

const PROBLEMS = {
  empty: ['volumeEmpty', 'had data, but is empty'],
  absent: ['volumeAbsent', 'had data, but its directory or disk is missing'],
  outdated: ['volumeOutdated', 'is not the newest state of its data'],
  diverged: ['volumeDiverged', 'has diverged from a copy on another node'],
  superseded: ['volumeSuperseded', 'was moved or replaced, and no node has reported the current copy'],
} as const;

export const describeProblem = ({ name, nodeName }: Volume, problem: CopyProblem): string =>
  `volume ${name} on ${nodeName} ${PROBLEMS[problem][1]}`;

export const explainProblem = (copy: Volume, problem: CopyProblem): Explanation =>
  waiting(PROBLEMS[problem][0], { volume: copy.name, node: copy.nodeName }, describeProblem(copy, problem));

/** Builders for the reasons why a task waits for a volume. Each names the volume and, if applicable, the node. */
export const WAIT = {
  nodeUnavailable(
    { name, nodeName }: Volume,
    state: keyof typeof UNAVAILABLE,
    standby?: string,
  ): Explanation {
    const [code, text] = UNAVAILABLE[state];
    const params = { volume: name, node: nodeName, ...(standby !== undefined && { standby }) };
    return waiting(code, params, `volume ${name} is on ${nodeName}, which ${text}`);
  },
  /** The node has the volume, but fails another filter of the scheduler. */
  nodeUnfit({ name, nodeName }: Volume, { text, reason, causes = [] }: Explanation): Explanation {
    const cause = causes.length === 0 ? text : causes.join('; ');
    const params = { volume: name, node: nodeName, cause };
    const unfit = waiting('volumeNodeUnfit', params, `volume ${name} is on ${nodeName}: ${cause}`);
    return reason.code === 'sched.disk' ? { ...unfit, reason } : unfit;
  },
  ambiguous(volume: string, copies: readonly Volume[]): Explanation {
    const nodes = nodeNames(copies);
    return waiting('volumeAmbiguous', { volume, nodes }, `volume ${volume} has different copies on ${nodes}`);
  },
  stale(volume: string, copies: readonly Volume[]): Explanation {
    const nodes = nodeNames(copies);
    return waiting('volumeStale', { volume, nodes }, `the copy of volume ${volume} on ${nodes} is stale`);
  },
  missing: (volume: string): Explanation =>
    waiting('volumeMissing', { volume }, `external volume ${volume} does not exist`),
  notShared(volume: string, copies: readonly Volume[]): Explanation {
    const nodes = nodeNames(copies);
    return waiting('volumeNotShared', { volume, nodes }, `shared volume ${volume} exists only on ${nodes}`);
  },
  split(one: Volume, other: Volume): Explanation {
    const params = { volume: one.name, node: one.nodeName, other: other.name, otherNode: other.nodeName };
    const text = `volume ${one.name} is on ${one.nodeName}, but ${other.name} is on ${other.nodeName}`;
    return waiting('volumeSplit', params, text);
  },
  moving: (volume: string, node: string): Explanation =>
    waiting('volumeMoving', { volume, node }, `volume ${volume} is being moved to ${node}`),
  restoring: (volume: string, node: string): Explanation =>
    waiting('volumeRestoring', { volume, node }, `volume ${volume} is being restored on ${node}`),
  searching: (volume: string): Explanation =>
    waiting('volumeSearching', { volume }, `searching the nodes for ${volume}`),
};
