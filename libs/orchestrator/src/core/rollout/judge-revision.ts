import { defined, isDeepEqual } from '@skep/kernel';
import {
  isEstablished,
  isUpdatePaused,
  isUpdateUnfinished,
  revisionOf,
  type GoodRevision,
  type Revision,
  type ServiceSpec,
  type Task,
} from '@skep/model';

import {
  afterLateFailure,
  afterLateStart,
  afterVerdict,
  hasStartedWell,
  type Verdict,
} from '../revisions/revisions.ts';
import { runStateOf } from '../revisions/run-state.ts';
import { isRolloutOpen } from '../slots/task-fitness.ts';
import type { Ruling, SlotInput } from '../slots/task-plan.ts';
import { isFailure, isProven } from '../tasks/proof.ts';
import { hasSucceeded } from '../tasks/restart-policy.ts';
import { isRollback } from '../tasks/rollout-policy.ts';
import { isActive, isRunning } from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';

const RUN_STATES = { running: 'candidate', complete: 'good', failed: 'failed' } as const;

/** Whether only its completion shows that a revision is good: it is a job or a migration. */
export const isRun = ({ service, isAwaited }: SlotInput): boolean =>
  service.jobIteration !== undefined || isAwaited?.() === true;

/** Records what the tasks show about a revision that is not good yet. The end of a rollout has its own ruling. */
export function judgeRevision(tasks: readonly Task[], input: SlotInput): Ruling | undefined {
  const { service } = input;
  const record = revisionOf(service);
  if (record.state === 'good') {
    return undefined;
  }
  const verdict = defined<Revision>({ ...record, ...verdictOn(record, tasks, input) });
  const isChanged = verdict.state !== record.state || verdict.hasServed !== record.hasServed;
  if (isChanged) {
    return { fields: afterVerdict(service, verdict) };
  }
  return service.lastGood === undefined
    ? ruleOnLateStart(tasks, input)
    : ruleOnLateFailure(service.lastGood, tasks, input);
}

function verdictOn(record: Revision, tasks: readonly Task[], input: SlotInput): Verdict {
  const { service, hold } = input;
  const { pausedBy, failure } = service.updateStatus ?? {};
  const isBlocked = (service.waitingFor?.failure ?? hold?.failure) !== undefined;
  if (isBlocked || (isUpdatePaused(service) && (pausedBy === undefined || failure !== undefined))) {
    return { state: 'failed' };
  }
  if (isRun(input)) {
    return { state: RUN_STATES[runStateOf(service, tasks)] };
  }
  const isOpen = isRolloutOpen(service);
  // The tasks that a rollout keeps say nothing about its new placement rules.
  const own = tasks.filter((task) =>
    isOpen
      ? task.specVersion === service.specVersion
      : isTaskCurrent(service, task) && (isActive(task) || task.specVersion === service.specVersion),
  );
  const hasServed = own.some((task) => isProven(service, task) || hasSucceeded(service, task));
  if (isOpen) {
    return { state: 'candidate', hasServed: hasServed || record.hasServed };
  }
  // Without a rollout there is nothing to protect, so one task decides.
  if (hasServed) {
    return { state: 'good' };
  }
  return own.some((task) => isFailure(service, task)) ? { state: 'failed' } : {};
}

/** A first revision whose tasks start only after its update has begun is still the one to fall back on. */
function ruleOnLateStart(tasks: readonly Task[], input: SlotInput): Ruling | undefined {
  const { service } = input;
  if (!isUpdateUnfinished(service) || isRollback(service) || isEstablished(service)) {
    return undefined;
  }
  const task = tasks.find(
    (each) =>
      isActive(each) &&
      isRunning(each) &&
      !isTaskCurrent(service, each) &&
      hasStartedWell(service, each) &&
      (isProven(service, each) || revisionOf(service, each.specVersion).state !== 'failed'),
  );
  if (task === undefined || isRun(input)) {
    return undefined;
  }
  const { previousSpec = service.spec } = service;
  const spec = [
    previousSpec,
    defined<ServiceSpec>({ ...previousSpec, task: task.spec, labels: task.labels }),
  ].find(
    (each) =>
      isDeepEqual(each.task.placement, task.spec.placement) &&
      isTaskCurrent({ ...service, spec: each }, task),
  );
  return spec && { fields: afterLateStart(service, { spec, specVersion: task.specVersion }) };
}

/** A first revision that had only started is no longer the one to fall back on if its tasks then fail. */
function ruleOnLateFailure(
  good: GoodRevision,
  tasks: readonly Task[],
  { service }: SlotInput,
): Ruling | undefined {
  if (revisionOf(service, good.specVersion).state === 'good') {
    return undefined;
  }
  const own = tasks.filter(({ specVersion }) => specVersion === good.specVersion);
  const hasFailed =
    own.some((task) => isFailure(service, task)) && !own.some((task) => hasStartedWell(service, task));
  return hasFailed ? { fields: afterLateFailure(service, good) } : undefined;
}
