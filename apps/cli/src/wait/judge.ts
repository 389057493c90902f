import type { ServiceView } from '@skep/contract';
import { defined } from '@skep/kernel';
import type { ErrorCode } from '@skep/kernel';
import { CRASH_LOOP_COUNT_FAILED, type Task } from '@skep/model';
import { dependencyFinding, isOfCurrentRun, mayComplete, pausedBy, explainFinding } from '@skep/reasons';

import {
  failureOf,
  givenUpOf,
  loopsOf,
  placesOf,
  reasonOf,
  tell,
  type Telling,
  type Trouble,
} from './trouble.ts';

/** The service as the change returned it, which is the state to wait for. */
export type Asked = Pick<ServiceView, 'id' | 'spec' | 'specVersion' | 'updateStatus'>;

export interface Facts {
  readonly view: ServiceView;
  /** The service's tasks, including terminated ones. */
  readonly tasks: readonly Task[];
  /** Nodes that are down, whose task status may be stale. */
  readonly nodesAway: ReadonlySet<string>;
  readonly nowMs: number;
  readonly telling: Telling;
}

/** The convergence state of a service. `text` is its progress in one line. */
export type Verdict =
  /** `blocked` describes a failed dependency. */
  | {
      readonly state: 'waiting';
      readonly text: string;
      readonly trouble?: Trouble;
      readonly blocked?: string;
    }
  /** `isShaky` marks a recent crash loop, after which the service must be stable for longer. */
  | { readonly state: 'there'; readonly text: string; readonly isShaky: boolean }
  | {
      readonly state: 'failed';
      readonly text: string;
      readonly code: ErrorCode;
      readonly reason: string;
      readonly trouble?: Trouble;
    };

export function judge(asked: Asked, found: Facts): Verdict {
  const facts = { ...found, tasks: found.tasks.filter((task) => isOfCurrentRun(found.view, task)) };
  const { view, tasks, nowMs, telling } = facts;
  const text = describe(view);
  const fail = (code: ErrorCode, reason: string, trouble?: Trouble): Verdict =>
    defined({
      state: 'failed',
      text,
      code,
      reason,
      trouble,
    });
  if (view.pendingDelete === true) {
    return fail('not_found', 'removed while waiting');
  }
  const trouble = loopsOf(tasks, nowMs)[0] ?? reasonOf(tasks);
  const cause = failureOf(tasks, asked.specVersion) ?? trouble;
  const changed = judgeChange(asked, view, { cause, telling });
  if (changed !== undefined) {
    return changed === 'waiting' ? waiting(text, cause) : fail(changed.code, changed.reason, cause);
  }
  const dependency = dependencyFinding(view);
  if (dependency !== undefined) {
    const { headline } = explainFinding(dependency, telling.reader);
    return dependency.cause === undefined
      ? waiting(`${text}  (${headline})`, trouble)
      : { state: 'waiting', text, blocked: headline };
  }
  return judgeTasks(facts, text, trouble);
}

function judgeTasks(facts: Facts, text: string, trouble: Trouble | undefined): Verdict {
  const { view, tasks, telling } = facts;
  const fail = (cause: Trouble): Verdict => ({
    state: 'failed',
    text,
    code: 'failed_precondition',
    reason: tell(cause, telling) + oneShotHint(cause),
    trouble: cause,
  });
  if (isDone(facts)) {
    return { state: 'there', text, isShaky: trouble?.kind === 'loops' };
  }
  if (view.updateStatus?.state === 'updating') {
    return waiting(text, trouble);
  }
  const givenUp = missingForGood(view, tasks);
  if (givenUp !== undefined) {
    return fail(givenUp);
  }
  return trouble?.kind === 'loops' && trouble.loop.count >= CRASH_LOOP_COUNT_FAILED
    ? fail(trouble)
    : waiting(text, trouble);
}

function oneShotHint(trouble: Trouble): string {
  return trouble.kind === 'loops' && trouble.loop.exitCode === 0
    ? ' If it is meant to run once, set restart: "no" (--restart-condition none).'
    : '';
}

function waiting(text: string, trouble: Trouble | undefined): Verdict {
  return defined({ state: 'waiting', text, trouble });
}

/** Detects a change that was superseded, paused or rolled back. */
function judgeChange(
  asked: Asked,
  view: ServiceView,
  { cause, telling }: { readonly cause: Trouble | undefined; readonly telling: Telling },
): { readonly code: ErrorCode; readonly reason: string } | 'waiting' | undefined {
  const state = view.updateStatus?.state;
  const by = pausedBy(view);
  const stopped = (code: string) => {
    const { headline } = explainFinding({ code, params: { self: view.spec.name, by } }, telling.reader);
    const reason = cause === undefined ? headline : `${headline} ${tell(cause, telling)}`;
    return { code: 'failed_precondition', reason } as const;
  };
  const isReplaced = view.specVersion > asked.specVersion;
  const wasPaused = asked.updateStatus?.state === state && !isReplaced;
  if ((state === 'paused' || state === 'rollback_paused') && !wasPaused) {
    return stopped(state === 'paused' || by !== undefined ? 'service.paused' : 'service.rollbackPaused');
  }
  if (state === 'rollback_started') {
    return 'waiting';
  }
  if (isReplaced && state === 'rollback_completed') {
    return stopped('service.rolledBack');
  }
  return isReplaced || JSON.stringify(view.spec.mode) !== JSON.stringify(asked.spec.mode)
    ? { code: 'version_conflict', reason: 'superseded by another update' }
    : undefined;
}

/** A job is done when all its tasks have completed, and a service when exactly the desired tasks are running. */
function isDone({ view, tasks, nodesAway }: Facts): boolean {
  const { spec, updateStatus } = view;
  const { running, desired, completed = 0 } = view.tasks;
  if (spec.mode.type === 'replicated-job') {
    return completed >= spec.mode.totalCompletions;
  }
  if (spec.mode.type === 'global-job') {
    return !tasks.some(isUnfinished) && missingForGood(view, tasks) === undefined;
  }
  const superfluous = tasks.filter(
    ({ status, desiredState, nodeId }) =>
      status.state === 'running' && desiredState !== 'running' && !nodesAway.has(nodeId ?? ''),
  );
  const isServed =
    spec.mode.type === 'global'
      ? running - superfluous.length >= desired && missingForGood(view, tasks) === undefined
      : running - superfluous.length + countRunOnce(view, tasks) >= desired;
  return updateStatus?.state !== 'updating' && isServed && superfluous.length === 0;
}

const isUnfinished = ({ desiredState }: Task): boolean =>
  desiredState === 'running' || desiredState === 'ready';

/** Counts the slots whose task has completed and will not be restarted. */
function countRunOnce(view: ServiceView, tasks: readonly Task[]): number {
  return mayComplete(view)
    ? placesOf(tasks).filter(([newest]) => newest !== undefined && hasCompleted(newest)).length
    : 0;
}

/** Finds a required slot that will not be restarted. A completed task of a job satisfies its slot. */
function missingForGood(view: ServiceView, tasks: readonly Task[]): Trouble | undefined {
  const { spec, specVersion, tasks: counts } = view;
  const isJob = spec.mode.type.endsWith('-job');
  if (spec.mode.type === 'replicated' && counts.running >= counts.desired) {
    return undefined;
  }
  const places = placesOf(tasks).filter((place) => !isJob || !place.some(hasCompleted));
  // A global service retains the last task of a node on which it does not run any more.
  const matters = ({ task }: Trouble): boolean =>
    spec.mode.type !== 'global' || (mayComplete(view) && task.specVersion === specVersion);
  return givenUpOf(places.flat(), spec.task.restart).find(
    (trouble) => matters(trouble) && !(mayComplete(view) && hasCompleted(trouble.task)),
  );
}

function hasCompleted({ status }: Task): boolean {
  return status.state === 'complete';
}

function describe({ spec, tasks, updateStatus }: ServiceView): string {
  const ofNodes = spec.mode.type.startsWith('global') ? (tasks.completed ?? 0) : 0;
  const total = spec.mode.type === 'replicated-job' ? spec.mode.totalCompletions : tasks.desired + ofNodes;
  const counts =
    tasks.completed === undefined
      ? `${String(tasks.running)}/${String(tasks.desired)} running`
      : `${String(tasks.completed)}/${String(total)} completed`;
  const state = updateStatus?.state;
  return state === undefined || state === 'completed' || state === 'rollback_completed'
    ? counts
    : `${counts}, ${state.replace('_', ' ')}`;
}
