import { isActive, isEnded, taskState } from '@skep/reasons';

import { nodeName, type NodeRow, type ServiceRow, type TaskRow } from '../../live/rows.ts';

/** Prefix of a grouping by node label, such as `label.zone`. */
const LABEL_PREFIX = 'label.';
const GROUPINGS_MAX = 30;

export interface NodeGroup {
  /** `manager`, `worker` or the label's value. Undefined for nodes without the label. */
  readonly key: string | undefined;
  readonly nodes: readonly NodeRow[];
}

/** Natural order: worker-2 before worker-10. */
const COLLATOR = new Intl.Collator('en', { numeric: true });

/** Returns the available groupings: the role and every node label. */
export function groupingsOf(nodes: readonly NodeRow[]): readonly string[] {
  const labels = new Set(nodes.flatMap((node) => Object.keys(node.spec.labels ?? {})));
  const sorted = [...labels].toSorted((a, b) => COLLATOR.compare(a, b)).slice(0, GROUPINGS_MAX);
  return ['role', ...sorted.map((label) => `${LABEL_PREFIX}${label}`)];
}

/** Groups nodes by role or label. Nodes without the label come last. */
export function groupNodes(nodes: readonly NodeRow[], by: string): readonly NodeGroup[] {
  const keyOf = (node: NodeRow): string | undefined =>
    by.startsWith(LABEL_PREFIX) ? node.spec.labels?.[by.slice(LABEL_PREFIX.length)] : node.spec.role;
  const sorted = nodes.toSorted(
    (a, b) => COLLATOR.compare(nodeName(a), nodeName(b)) || (a.id < b.id ? -1 : 1),
  );
  return [...Map.groupBy(sorted, keyOf)]
    .map(([key, members]) => ({ key, nodes: members }))
    .toSorted((a, b) =>
      a.key === undefined ? 1 : b.key === undefined ? -1 : COLLATOR.compare(a.key, b.key),
    );
}

/** About as many named tiles as fit on two screens. */
const NAMED_TILES_MAX = 120;

/**
 * Returns whether tiles show task names. It counts desired tasks, so that the layout does not change during an update
 * or a failure.
 */
export function hasFewTasks(modes: readonly ServiceRow['spec']['mode'][], nodeCount: number): boolean {
  const counts = modes.map((mode) =>
    mode.type === 'replicated' ? mode.replicas : mode.type === 'global' ? nodeCount : 1,
  );
  return counts.reduce((sum, count) => sum + count, 0) <= NAMED_TILES_MAX;
}

export function isUnplaced(task: TaskRow): boolean {
  return task.nodeId === undefined && !isEnded(task) && isActive(task);
}

export interface Unplaced {
  readonly reason: string;
  readonly tasks: readonly TaskRow[];
}

/** Groups unscheduled tasks by reason, largest group first. */
export function groupUnplaced(
  tasks: readonly TaskRow[],
  reasonOf: (task: TaskRow) => string,
): readonly Unplaced[] {
  return [...Map.groupBy(tasks, reasonOf)]
    .map(([reason, group]) => ({ reason, tasks: group }))
    .toSorted((a, b) => b.tasks.length - a.tasks.length || (a.reason < b.reason ? -1 : 1));
}

/** Returns the previous list if its items are unchanged, to avoid a re-render. */
export function reuseIfEqual<T>(previous: readonly T[], next: readonly T[]): readonly T[] {
  return previous.length === next.length && previous.every((each, at) => each === next[at]) ? previous : next;
}

/**
 * Returns the index of the tile that a key moves the focus to, or undefined for other keys.
 * Index -1 is the node link above the tiles.
 */
export function nextFocusIndex(
  key: string,
  at: number,
  { count, columns }: { readonly count: number; readonly columns: number },
): number | undefined {
  const last = count - 1;
  const targets: Readonly<Record<string, number>> = {
    ArrowRight: at + 1,
    ArrowLeft: at - 1,
    ArrowDown: at < 0 ? 0 : at + columns,
    ArrowUp: at - columns,
    Home: 0,
    End: last,
  };
  const next = targets[key];
  return next === undefined ? undefined : Math.max(-1, Math.min(last, next));
}

/** Counts the desired tasks and the replaced ones. A replaced task on a lost node is unknown, not stopping. */
export function countTasks(
  tasks: readonly TaskRow[],
  nodeOf: (task: TaskRow) => NodeRow | undefined,
): Record<'tasks' | 'stopping' | 'unknown', number> {
  const replaced = tasks.filter((task) => !isActive(task));
  const unknown = replaced.filter((task) => taskState(task, nodeOf(task)).label === 'task.unknown').length;
  return { tasks: tasks.length - replaced.length, stopping: replaced.length - unknown, unknown };
}
