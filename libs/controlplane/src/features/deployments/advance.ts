import { defined } from '@skep/kernel';
import {
  UserAction,
  type Deployment,
  type DeploymentChange,
  type DeploymentFailure,
  type DeploymentPhase,
  type DeploymentState,
  type PendingService,
} from '@skep/model';

import { CHANGES_MAX, truncate } from './changes.ts';
import type { ServiceOutcome } from './outcome.ts';

const LOG_LINES_MAX = 50;
const TASK_IDS_MAX = 20;
/** How many failed services are added to a full list of changes. */
const EXTRA_FAILURES_MAX = 20;

/** Each task that makes progress moves a deadline. A smaller move than this is not worth a write. */
const DEADLINE_PRECISION_MS = 5000;

/** A deployment has the first of these states that one of its services has. */
const PRECEDENCE = ['failed', 'rolledBack', 'inProgress', 'superseded'] as const;

interface Step {
  readonly service: PendingService;
  readonly outcome: ServiceOutcome;
  readonly from: DeploymentState;
  readonly to: DeploymentState;
  readonly isFinal: boolean;
}

/** Returns a deployment with the current outcomes of its pending services. Repeating it changes nothing. */
export function advanceDeployment(
  deployment: Deployment,
  outcomeOf: (service: PendingService) => ServiceOutcome,
  nowMs: number,
): Deployment {
  const steps = (deployment.pending ?? []).map((service) => stepOf(service, outcomeOf(service)));
  const changed = steps.filter(({ from, to }) => from !== to);
  const counts = countsAfter(deployment, changed);
  const state = PRECEDENCE.find((each) => counts[each] !== undefined) ?? 'live';
  const failure = state === 'failed' || state === 'rolledBack' ? failureOf(deployment, steps) : undefined;
  const pending = steps
    .filter(({ isFinal }) => !isFinal)
    .map(({ service, outcome, to }) =>
      defined<PendingService>({
        ...service,
        hasFailed: to === 'failed' || undefined,
        waitsFor: to === 'failed' && outcome.waitsFor !== 'rollback' ? undefined : outcome.waitsFor,
        deadlineAtMs: to === 'failed' ? undefined : deadlineOf(service, outcome),
        step: outcome.step ?? service.step,
      }),
    );
  const endedAtMs = state === 'live' ? nowMs : (deployment.endedAtMs ?? nowMs);
  const context = { steps, failure, nowMs };
  return defined<Deployment>({
    ...deployment,
    ...changesAfter(deployment, changed),
    state,
    counts,
    failure,
    waitsFor: state === 'inProgress' ? userActionOf(steps) : undefined,
    pending: pending.length === 0 ? undefined : pending,
    liveAtMs: state === 'live' ? nowMs : undefined,
    endedAtMs: state === 'inProgress' ? undefined : endedAtMs,
    phases: [
      deployment.phases.find(({ name }) => name === 'build'),
      phaseAfter(deployment, 'migration', context),
      phaseAfter(deployment, 'rollout', context),
    ].filter((phase) => phase !== undefined),
    log: [
      ...deployment.log,
      ...steps.flatMap((step) => stepLine(step, nowMs)),
      ...changed.flatMap((step) => logLine(step, nowMs)),
    ].slice(-LOG_LINES_MAX),
  });
}

/** A failure lasts through the short runs of a crash loop, and is not forgotten when the service is replaced. */
function stepOf(service: PendingService, outcome: ServiceOutcome): Step {
  const { state, isRollingOut } = outcome;
  const from = service.hasFailed === true ? 'failed' : 'inProgress';
  const isUndecided = state === 'superseded' || (state === 'inProgress' && isRollingOut !== true);
  const to = from === 'failed' && isUndecided ? 'failed' : state;
  return { service, outcome, from, to, isFinal: state !== 'inProgress' && state !== 'failed' };
}

function deadlineOf(
  { deadlineAtMs: stored }: PendingService,
  { deadlineAtMs }: ServiceOutcome,
): number | undefined {
  const isClose = Math.abs((deadlineAtMs ?? Infinity) - (stored ?? 0)) < DEADLINE_PRECISION_MS;
  return isClose ? stored : deadlineAtMs;
}

/** Returns what a user must do, if every unfinished service waits for a user, directly or through its dependencies. */
function userActionOf(steps: readonly Step[]): UserAction | undefined {
  const unfinished = steps.filter(({ isFinal }) => !isFinal).map(({ outcome }) => outcome);
  const names = new Set(unfinished.map(({ name }) => name));
  const own = unfinished
    .filter(({ dependency }) => dependency === undefined || !names.has(dependency))
    .map(({ waitsFor }) => UserAction.options.find((action) => action === waitsFor));
  // A promotion is expected, so any other action takes precedence.
  return own.includes(undefined) ? undefined : (own.find((action) => action !== 'promotion') ?? own[0]);
}

function countsAfter(deployment: Deployment, changed: readonly Step[]): Deployment['counts'] {
  const counts = { ...deployment.counts };
  for (const { from, to } of changed) {
    counts[from] = (counts[from] ?? 0) - 1;
    counts[to] = (counts[to] ?? 0) + 1;
  }
  return Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0));
}

/** Keeps the first cause, so that a crash loop writes nothing. It gives way if it heals, or was only a consequence. */
function failureOf({ failure }: Deployment, steps: readonly Step[]): DeploymentFailure | undefined {
  const failing = steps.map(({ outcome }) => outcome).filter((outcome) => outcome.failure !== undefined);
  const root = failing.find(({ phase }) => phase !== undefined);
  const best = (root ?? failing[0])?.failure;
  if (failure === undefined) {
    return best;
  }
  const { to, outcome } = steps.find((step) => step.outcome.name === failure.service) ?? {};
  const isConsequence = root !== undefined && outcome?.failure !== undefined && outcome.phase === undefined;
  if (to === 'live' || to === 'inProgress' || isConsequence) {
    return best ?? failure;
  }
  const current = outcome?.failure ?? defined<DeploymentFailure>({ ...failure, retryUntilMs: undefined });
  return current.retryUntilMs === failure.retryUntilMs
    ? failure
    : defined<DeploymentFailure>({ image: failure.image, ...current });
}

function changesAfter(
  deployment: Deployment,
  changed: readonly Step[],
): { changes: DeploymentChange[]; omittedChanges: number | undefined } {
  const states = new Map<string | undefined, DeploymentState>(
    changed.map(({ service, to }) => [service.id, to]),
  );
  const listed = deployment.changes.map((change) =>
    defined<DeploymentChange>({ ...change, state: states.get(change.serviceId) ?? change.state }),
  );
  const ids = new Set(listed.map(({ serviceId }) => serviceId));
  const added = changed
    .filter(({ service, outcome }) => outcome.failure !== undefined && !ids.has(service.id))
    .slice(0, CHANGES_MAX + EXTRA_FAILURES_MAX - listed.length)
    .map(({ service: { id }, outcome: { name = id }, to }): DeploymentChange => ({
      kind: 'service',
      op: 'update',
      name,
      serviceId: id,
      state: to,
    }));
  return {
    changes: [...listed, ...added],
    omittedChanges: (deployment.omittedChanges ?? 0) - added.length || undefined,
  };
}

interface PhaseContext {
  readonly steps: readonly Step[];
  readonly failure: DeploymentFailure | undefined;
  readonly nowMs: number;
}

function phaseAfter(
  { phases }: Deployment,
  name: 'migration' | 'rollout',
  context: PhaseContext,
): DeploymentPhase | undefined {
  const { steps, nowMs } = context;
  const before = phases.find((phase) => phase.name === name);
  const inPhase = steps.filter(({ outcome }) => outcome.phase === name);
  const runs = name === 'migration' ? steps.flatMap(({ outcome }) => outcome.migration ?? []) : [];
  if (before === undefined && !hasStarted(name, context)) {
    return undefined;
  }
  const state = phaseState(name, before, context);
  const failedTasks = inPhase.flatMap(({ from, to, outcome }) =>
    from === to ? [] : (outcome.failure?.taskId ?? []),
  );
  const taskIds = new Set([
    ...(before?.taskIds ?? []),
    ...failedTasks,
    ...runs.flatMap((run) => run.taskIds),
  ]);
  const endedAtMs = state === before?.state ? before.endedAtMs : nowMs;
  return defined<DeploymentPhase>({
    name,
    state,
    startedAtMs: before?.startedAtMs ?? Math.min(nowMs, ...runs.map(({ startedAtMs }) => startedAtMs)),
    endedAtMs: state === 'running' ? undefined : endedAtMs,
    taskIds: taskIds.size === 0 ? undefined : [...taskIds].slice(0, TASK_IDS_MAX),
  });
}

/** The rollout follows the migration. A migration that is done without a run was skipped, as in a rollback. */
function hasStarted(name: 'migration' | 'rollout', { steps, failure }: PhaseContext): boolean {
  const isMigrating = steps.some(
    ({ service, outcome, isFinal }) =>
      !isFinal && (service.isMigration === true || outcome.phase === 'migration'),
  );
  const isActive = ({ outcome }: Step): boolean =>
    name === 'migration' ? outcome.migration !== undefined : outcome.phase === name && !isMigrating;
  return failure?.phase === name || steps.some(isActive);
}

function phaseState(
  name: 'migration' | 'rollout',
  before: DeploymentPhase | undefined,
  { steps, failure }: PhaseContext,
): DeploymentPhase['state'] {
  if (failure?.phase === name) {
    return 'failed';
  }
  // The rollout of a stack includes the services that still wait for their migration.
  const unfinished = steps.filter(
    ({ to, outcome, isFinal }) =>
      to !== 'live' &&
      (name === 'rollout' ||
        outcome.phase === name ||
        (isFinal && outcome.phase === undefined && before?.state === 'running')),
  );
  if (unfinished.some(({ to }) => to === 'inProgress')) {
    return 'running';
  }
  return unfinished.length > 0 ? 'cancelled' : 'complete';
}

const RESULTS: Readonly<Record<DeploymentState, string>> = {
  inProgress: 'retrying',
  live: 'live',
  failed: 'failed',
  rolledBack: 'rolled back',
  superseded: 'superseded',
};

function stepLine({ service, outcome: { name = '', step } }: Step, atMs: number): Deployment['log'] {
  return step === undefined || step === service.step
    ? []
    : [{ atMs, phase: 'rollout', message: `${name}: ${step}` }];
}

function logLine(
  { outcome: { name, phase = 'rollout', failure }, from, to }: Step,
  atMs: number,
): Deployment['log'] {
  const result = to === 'live' && phase === 'migration' ? 'complete' : RESULTS[to];
  const cause =
    failure === undefined || from === 'failed'
      ? ''
      : `: ${truncate(failure.message.replace(`${name ?? ''}: `, ''))}`;
  return name === undefined ? [] : [{ atMs, phase, message: `${name}: ${result}${cause}` }];
}
