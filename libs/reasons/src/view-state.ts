import { crashLoopOf } from '@skep/model/crash-loop';

import type { NodeFacts, TaskFacts } from './facts.ts';

/** The six colour families of states. The glyph distinguishes the states within a family. */
export type Family = 'ok' | 'go' | 'wait' | 'warn' | 'bad' | 'off';

export type Glyph =
  | 'running'
  | 'starting'
  | 'preparing'
  | 'pending'
  | 'assigned'
  | 'updating'
  | 'paused'
  | 'rolled-back'
  | 'failed'
  | 'rejected'
  | 'unknown'
  | 'stopped'
  | 'complete'
  | 'attention';

/** A state for display. `label` is a key under `states` in the messages, and `params` fill its placeholders. */
export interface ViewState {
  readonly family: Family;
  readonly glyph: Glyph;
  readonly label: string;
  readonly params?: Readonly<Record<string, string | number>>;
}

export function view(family: Family, glyph: Glyph, label: string, params?: ViewState['params']): ViewState {
  return params === undefined ? { family, glyph, label } : { family, glyph, label, params };
}

const HEALTH_STATES: Readonly<Record<string, ViewState>> = {
  starting: view('go', 'starting', 'task.checking'),
  unhealthy: view('bad', 'failed', 'task.unhealthy'),
};

const READINESS_STATES: Readonly<Record<string, ViewState>> = {
  failing: view('warn', 'attention', 'task.notReady'),
  standby: view('ok', 'running', 'task.standby'),
};

const TASK_STATES: Readonly<Record<TaskFacts['status']['state'], ViewState>> = {
  new: view('wait', 'pending', 'task.new'),
  pending: view('wait', 'pending', 'task.pending'),
  assigned: view('wait', 'assigned', 'task.assigned'),
  accepted: view('wait', 'assigned', 'task.accepted'),
  preparing: view('go', 'preparing', 'task.preparing'),
  ready: view('go', 'starting', 'task.ready'),
  starting: view('go', 'starting', 'task.starting'),
  running: view('ok', 'running', 'task.running'),
  complete: view('off', 'complete', 'task.complete'),
  shutdown: view('off', 'stopped', 'task.shutdown'),
  failed: view('bad', 'failed', 'task.failed'),
  rejected: view('bad', 'rejected', 'task.rejected'),
  remove: view('off', 'stopped', 'task.remove'),
  orphaned: view('bad', 'unknown', 'task.orphaned'),
};

const ENDED = new Set<TaskFacts['status']['state']>([
  'complete',
  'shutdown',
  'failed',
  'rejected',
  'remove',
  'orphaned',
]);

export function isEnded(task: TaskFacts): boolean {
  return ENDED.has(task.status.state);
}

/** Whether the task's desired state is to run or, for a job, to complete. */
export function isActive(task: TaskFacts): boolean {
  return !ENDED.has(task.desiredState) || task.desiredState === 'complete';
}

export function taskState(task: TaskFacts, node?: NodeFacts): ViewState {
  const { state, container, readiness } = task.status;
  const isLost = node?.status.state === 'down' || node?.status.state === 'unknown';
  if (isLost && !isEnded(task) && task.nodeId !== undefined) {
    return view('bad', 'unknown', 'task.unknown');
  }
  if (state === 'running') {
    if (!isActive(task)) {
      return view('off', 'running', 'task.stopping');
    }
    return (
      HEALTH_STATES[container?.health ?? 'none'] ??
      READINESS_STATES[readiness ?? 'ready'] ??
      TASK_STATES.running
    );
  }
  return TASK_STATES[state];
}

/**
 * Returns the repeated failures of a task's slot, while the task is waiting or running. If the last container never ran,
 * they end as soon as this one does.
 */
export function activeCrashLoop(task: TaskFacts, nowMs: number): ReturnType<typeof crashLoopOf> {
  const hasRecovered = task.status.state === 'running' && task.loop?.exitCode === undefined;
  return isActive(task) && !isEnded(task) && !hasRecovered ? crashLoopOf(task, nowMs) : undefined;
}

/** Returns a task's display state. A crash loop stays bad while its next task waits or runs, so it does not flap. */
export function taskStateAt(task: TaskFacts, node: NodeFacts | undefined, nowMs: number): ViewState {
  const state = taskState(task, node);
  // Without a quorum, every node is unknown, and its tasks probably still run.
  if (state.label === 'task.unknown' && node?.status.state === 'unknown') {
    return { ...state, family: 'wait' };
  }
  const loop = activeCrashLoop(task, nowMs);
  if (state.family === 'bad' || loop === undefined) {
    return state;
  }
  // Without an exit code nothing has started, so nothing has crashed.
  return view(
    'bad',
    loop.exitCode === undefined ? 'rejected' : 'attention',
    state.family === 'ok' ? 'task.again' : state.label,
  );
}

/** Whether a task is shown on its node: it has not terminated, or it failed and has no replacement yet. */
export function occupiesNode(task: TaskFacts): boolean {
  return !isEnded(task) || (isActive(task) && taskState(task).family === 'bad');
}

const CONDITION_LABELS: Readonly<Record<string, string>> = {
  diskPressure: 'node.diskPressure',
  cloned: 'node.cloned',
};

function downState({ status }: NodeFacts): ViewState {
  if (status.isPoweredOff === true) {
    return view('bad', 'stopped', 'node.poweredOff');
  }
  return status.isHeld === true ? view('bad', 'unknown', 'node.held') : view('bad', 'failed', 'node.down');
}

/** Returns a node's display state. With the node's `tasks`, it also distinguishes draining from drained. */
export function nodeState(node: NodeFacts, tasks?: readonly TaskFacts[]): ViewState {
  switch (node.status.state) {
    case 'down':
      return downState(node);
    case 'disconnected':
      return view('warn', 'attention', 'node.disconnected');
    case 'unknown':
      return view('bad', 'unknown', 'node.unknown');
    case 'ready':
      break;
  }
  if (node.manager?.reachability === 'unreachable') {
    return view('warn', 'attention', 'node.managerUnreachable');
  }
  const [condition] = node.status.conditions ?? [];
  if (condition !== undefined && node.spec.availability === 'active') {
    return view('warn', 'attention', CONDITION_LABELS[condition.kind] ?? 'node.degraded');
  }
  switch (node.spec.availability) {
    case 'drain':
      if (tasks === undefined) {
        return view('warn', 'paused', 'node.drain');
      }
      return tasks.every(isEnded)
        ? view('warn', 'paused', 'node.drained')
        : view('warn', 'updating', 'node.draining');
    case 'pause':
      return view('warn', 'paused', 'node.pause');
    case 'active':
      return view('ok', 'running', 'node.ready');
  }
}

const SEVERITY_ORDER: readonly Family[] = ['off', 'ok', 'wait', 'go', 'warn', 'bad'];

/** Comparator that sorts the most severe family first. */
export function compareSeverity(a: Family, b: Family): number {
  return SEVERITY_ORDER.indexOf(b) - SEVERITY_ORDER.indexOf(a);
}

const STACK_STATES: Readonly<Record<Family, { readonly glyph: Glyph; readonly label: string }>> = {
  bad: { glyph: 'failed', label: 'stack.bad' },
  warn: { glyph: 'attention', label: 'stack.warn' },
  go: { glyph: 'updating', label: 'stack.go' },
  wait: { glyph: 'pending', label: 'stack.go' },
  ok: { glyph: 'running', label: 'stack.ok' },
  off: { glyph: 'stopped', label: 'stack.off' },
};

const STOPPED_LABELS: readonly string[] = ['service.stopped', 'service.stopping'];

/** Returns a stack's state: that of its worst service, with the number of services in it. */
export function stackState(services: readonly ViewState[]): ViewState {
  const worst = services.toSorted((a, b) => compareSeverity(a.family, b.family))[0];
  if (worst === undefined) {
    return view('off', 'stopped', 'stack.empty');
  }
  if (worst.family === 'off' && services.some(({ label }) => STOPPED_LABELS.includes(label))) {
    return view('off', 'stopped', 'stack.stopped');
  }
  if (worst.family === 'off' && services.some(({ label }) => label === 'service.sleeping')) {
    return view('off', 'stopped', 'stack.sleeping');
  }
  const { glyph, label } = STACK_STATES[worst.family];
  const count = services.filter(({ family }) => family === worst.family).length;
  return view(worst.family, glyph, label, { count });
}
