import { mask } from '@skep/contract';
import { defined, formatDurationMs } from '@skep/kernel';
import type {
  DeploymentFailure,
  DeploymentState,
  PendingService,
  Service,
  ServiceProgress,
  Task,
} from '@skep/model';
import { ownDeadlineMs } from '@skep/orchestrator';
import { explainReason, taskFacts, type NodeLookup, type Reason, type TaskFacts } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { readerFor } from '../../cluster/audit/utc-reader.ts';
import { truncate } from './changes.ts';

const MESSAGE_LENGTH_MAX = 1000;
/** The time that the control loops get to act on a change. Until then, what they have recorded can be outdated. */
export const FIRST_PASS_MS = 2000;

/** The result of a deployment for one of its services. */
export interface ServiceOutcome extends Pick<ServiceProgress, 'waitsFor' | 'deadlineAtMs'> {
  readonly state: DeploymentState;
  readonly name?: string;
  /** Absent while the service waits for another one. */
  readonly phase?: 'migration' | 'rollout';
  readonly failure?: DeploymentFailure;
  /** The name of the service that it waits for. */
  readonly dependency?: string;
  /** The rollout is running, so an earlier failure no longer applies. */
  readonly isRollingOut?: boolean;
  /** The step of a canary or blue-green update, for the log. */
  readonly step?: string;
  readonly migration?: { readonly startedAtMs: number; readonly taskIds: readonly string[] };
  /** When the outcome changes unless something else happens. */
  readonly changesAtMs?: number;
}

interface Timing {
  /** When the change was stored. */
  readonly changedAtMs: number;
  /** The start of the leader's term. The time without a leader does not count toward a deadline. */
  readonly leaderSinceMs: number;
  readonly nowMs: number;
}

export interface Observation extends Timing {
  readonly service: Service;
  /** Reads the tasks on the first call. */
  readonly tasks: () => readonly TaskFacts[];
  readonly taskOf: (id: string) => Task | undefined;
  readonly nodeOf: NodeLookup;
}

/** `taskCount` returns how many tasks have been read. */
export function observe(
  tx: ReadTx,
  service: Service,
  timing: Timing,
): Observation & { readonly taskCount: () => number } {
  let tasks: TaskFacts[] | undefined;
  return {
    ...timing,
    service,
    tasks: () => (tasks ??= tx.tasksByService(service.id).map(taskFacts)),
    taskCount: () => tasks?.length ?? 0,
    taskOf: (id) => tx.get('task', id),
    nodeOf: (id) => tx.get('node', id),
  };
}

/** Every viewer and alert receiver gets the message, so it must not quote a command line. */
export function failureMessage(message: string): string {
  return truncate(mask({ message }).message, MESSAGE_LENGTH_MAX);
}

export const phaseOf = ({ isMigration }: Pick<PendingService, 'isMigration'>): 'migration' | 'rollout' =>
  isMigration === true ? 'migration' : 'rollout';

export const describeReason = (finding: Reason): string => explainReason(finding, readerFor('en')).headline;

export function failed(
  { spec }: Service,
  phase: 'migration' | 'rollout',
  cause: Pick<DeploymentFailure, 'message' | 'taskId' | 'isOverdue' | 'retryUntilMs'>,
): ServiceOutcome {
  const failure = defined<DeploymentFailure>({
    ...cause,
    phase,
    service: spec.name,
    message: failureMessage(
      cause.message.startsWith(`${spec.name}.`) ? cause.message : `${spec.name}: ${cause.message}`,
    ),
  });
  return { state: 'failed', phase, failure };
}

interface Stall {
  readonly waitsFor: ServiceOutcome['waitsFor'];
  readonly cause: Reason | undefined;
  readonly progressAtMs: number;
  readonly defaultMs: number;
  readonly taskId?: string | undefined;
}

/** Applies the deadline of an update to a service that has no update in progress. */
export function untilDeadline(
  phase: 'migration' | 'rollout',
  { service, leaderSinceMs, nowMs }: Observation,
  { waitsFor, cause, progressAtMs, defaultMs, taskId }: Stall,
): ServiceOutcome {
  const limitMs = ownDeadlineMs(service.spec) ?? defaultMs;
  const deadlineAtMs = Math.ceil(Math.max(service.updatedAtMs, leaderSinceMs, progressAtMs) + limitMs);
  if (nowMs < deadlineAtMs) {
    return { state: 'inProgress', phase, waitsFor, deadlineAtMs, changesAtMs: deadlineAtMs };
  }
  const reason = cause === undefined ? '' : `: ${describeReason(cause)}`;
  const message = `no progress for ${formatDurationMs(limitMs)}${reason}`;
  return failed(service, phase, { message, taskId, isOverdue: true });
}
