import { defined, isDeepEqual, isSwarmError } from '@skep/kernel';
import {
  blockingPreStart,
  isUpdatePaused,
  releaseStepsOf,
  type PreStartRun,
  type Service,
  type Task,
} from '@skep/model';
import type { NewObject, ReadTx, WriteTx } from '@skep/store';

import { isHeldJob } from '../../core/revisions/revisions.ts';
import type { Hold } from '../../core/slots/task-plan.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isAlive } from '../../core/tasks/slot.ts';
import { startTimeoutMs } from '../../core/tasks/update-deadline.ts';
import { isBetweenRuns, isOff } from '../dependencies/start-order.ts';
import {
  aboutStep,
  hasMissedDeadline,
  isBackingOff,
  observeAttempt,
  stalledRun,
  stepTimeoutMs,
  succeededSteps,
  timedOut,
} from './plan-run.ts';
import { newStepTask, stepGroupOf, type StepContext } from './step-tasks.ts';
import { superviseSteps } from './supervise-steps.ts';

interface Progress {
  readonly run: PreStartRun;
  readonly task?: NewObject<Task>;
}

/**
 * Advances the `pre_start` run of a service, and returns what holds its release back: the run, or else `dependency`.
 * The record of the run and its tasks are all the state, so a new leader continues it.
 */
export function runPreStart(
  tx: WriteTx,
  service: Service,
  dependency: Hold | undefined,
  context: StepContext,
): Hold | undefined {
  if (service.preStart !== undefined) {
    superviseSteps(tx, service.spec.name, context.volumes);
  }
  const stored = blockingPreStart(service);
  if (stored === undefined || service.pendingDelete === true) {
    return dependency;
  }
  // A service that starts no task does not wait for its dependencies, so its steps are deferred.
  const isIdle = isOff(service) || isBetweenRuns(service) || isHeldJob(service);
  const observed = observe(tx, service, stored);
  const mayStart = !isIdle && dependency === undefined && !isUpdatePaused(service);
  const { run, task }: Progress = mayStart ? startNext(tx, service, observed, context) : { run: observed };
  if (!isDeepEqual(run, stored)) {
    tx.patch('service', service.id, { preStart: run }, { when: { specVersion: service.specVersion } });
  }
  if (task !== undefined) {
    tx.create('task', task);
  }
  return run.state === 'succeeded' || isIdle ? dependency : holdOf(run, dependency);
}

function holdOf({ state, message, steps }: PreStartRun, dependency: Hold | undefined): Hold {
  const hold = { reason: { code: 'sched.prestart' }, subject: 'the pre_start steps', problem: message };
  const taskId = steps.find((step) => step.state === 'failed')?.taskId;
  return state === 'failed'
    ? { ...hold, failure: defined({ cause: 'preStart', message: message ?? '', taskId }) }
    : (dependency ?? hold);
}

function observe(tx: WriteTx, service: Service, stored: PreStartRun): PreStartRun {
  const input = { service, nowMs: tx.nowMs };
  const attempt = stored.steps.find(({ state }) => state === 'running');
  const task = attempt && tx.get('task', attempt.taskId);
  const observed = attempt === undefined ? stored : observeAttempt(stored, task, input);
  if (observed.state !== 'running') {
    return observed;
  }
  const run =
    task !== undefined && isLost(tx, task)
      ? { ...observed, message: aboutStep(observed, `may still run ${locationOf(tx, task)}`) }
      : observed;
  return hasMissedDeadline(service) ? timedOut(run, input) : run;
}

const isLost = (tx: ReadTx, task: Task): boolean =>
  isAlive(task) && tx.get('node', task.nodeId ?? '')?.status.state === 'down';

function locationOf(tx: ReadTx, task: Task): string {
  const node = nodeTitle(tx, task.nodeId ?? '');
  return isLost(tx, task)
    ? `on ${node}, which is down; if it is off, run "swarm node failover --powered-off ${node}"`
    : `on ${node}`;
}

function startNext(tx: WriteTx, service: Service, run: PreStartRun, context: StepContext): Progress {
  const { nowMs } = tx;
  if (run.state === 'pending') {
    // This pass places the tasks of a new service. The first step follows them to their node in the next one.
    return { run: { ...run, state: 'running', startedAtMs: nowMs } };
  }
  const done = succeededSteps(run);
  const step = releaseStepsOf(service.spec.task.container)[done.length];
  if (
    step === undefined ||
    run.state !== 'running' ||
    run.steps.at(-1)?.state === 'running' ||
    isBackingOff(run, nowMs)
  ) {
    return { run };
  }
  const earlier = tx.tasksByService(stepGroupOf(service.spec.name)).find(isAlive);
  if (earlier !== undefined) {
    const why = `waits for an earlier step ${locationOf(tx, earlier)}`;
    return { run: stalledRun(run, why, stepTimeoutMs(service), { service, nowMs }) };
  }
  try {
    const number = done.length + 1;
    const task = newStepTask(tx, service, { step, number }, context);
    return {
      task,
      run: {
        ...run,
        steps: [...done, { step: number, taskId: task.id, state: 'running', startedAtMs: nowMs }],
      },
    };
  } catch (error) {
    if (!isSwarmError(error)) {
      throw error;
    }
    return {
      run: stalledRun(run, `has not started: ${error.message}`, startTimeoutMs(service), { service, nowMs }),
    };
  }
}
