import { defined, isDeepEqual } from '@skep/kernel';
import {
  compareTaskStates,
  isStatusStale,
  slotOrNodeOf,
  type PortConfig,
  type Service,
  type ServiceSpec,
  type Task,
} from '@skep/model';
import { hasAutomaticFailover } from '@skep/model/task-lease';
import type { NewObject, PatchFields, WriteTx } from '@skep/store';

import { fallbackOf } from '../revisions/revisions.ts';
import { targetTaskOf } from '../tasks/sidecars.ts';
import { isAssigned } from '../tasks/slot.ts';
import type { NewTask, PlannedEvent, StopTask, TaskPlan } from './task-plan.ts';

/** Returns the ports of a revision, with the numbers that the allocator chose. */
function portsOf({ endpoint, lastGood }: Service, spec: ServiceSpec): PortConfig[] | undefined {
  if (lastGood === undefined) {
    return endpoint?.ports ?? spec.endpoint?.ports;
  }
  const allocated = (port: PortConfig): PortConfig | undefined =>
    endpoint?.ports.find((each) => isDeepEqual(each, { ...port, publishedPort: each.publishedPort }));
  return spec.endpoint?.ports?.map((port) =>
    port.publishMode === 'ingress' && (port.publishedPort ?? 0) === 0 ? (allocated(port) ?? port) : port,
  );
}

export function newTask(
  owner: Service,
  planned: NewTask,
  context: { id: string; nowMs: number },
): NewObject<Task> {
  const { reason, specVersion = owner.specVersion, jobIteration = owner.jobIteration, ...fields } = planned;
  const { spec } = (specVersion === owner.specVersion ? undefined : fallbackOf(owner)) ?? owner;
  const ports = portsOf(owner, spec);
  return defined({
    ...fields,
    id: context.id,
    serviceId: owner.id,
    serviceName: spec.name,
    spec: spec.task,
    specVersion,
    jobIteration,
    status: defined({ state: 'new', atMs: context.nowMs, message: 'created', reason }),
    networks: [],
    labels: spec.labels,
    isLeased: hasAutomaticFailover(spec) || undefined,
    endpointPorts: ports?.length === 0 ? undefined : ports,
  });
}

/** Writes the task changes of a plan. Returns the new tasks, which still need addresses and a node. */
export function applyTaskPlan(tx: WriteTx, service: Service, plan: TaskPlan, newId: () => string): Task[] {
  // A large plan spans several entries, so a challenger takes its seat before the incumbent leaves it.
  plan.promote.forEach((taskId) => patchUnlessStopped(tx, taskId, { isChallenger: undefined }));
  plan.stop.forEach((stop) => stopTask(tx, stop));
  plan.lose.forEach(({ taskId }) => patchUnlessStopped(tx, taskId, { lostAtMs: tx.nowMs }));
  for (const taskId of plan.adopt) {
    const { status } = patchUnlessStopped(tx, taskId, { lostAtMs: undefined });
    if (isStatusStale(status)) {
      tx.setTaskStatus(taskId, defined({ ...status, reason: undefined }));
    }
  }
  plan.start.forEach((taskId) => patchUnlessStopped(tx, taskId, { desiredState: 'running' }));
  plan.prove.forEach((taskId) => tx.patch('task', taskId, { proof: 'requested' }));
  for (const { taskId, reason } of [...plan.lose, ...plan.explain]) {
    const status = tx.get('task', taskId)?.status;
    if (status !== undefined) {
      tx.setTaskStatus(taskId, { ...status, reason });
    }
  }
  plan.events.forEach((event) => recordEvent(tx, service, event));
  return plan.create.map((planned) => {
    const task = newTask(service, planned, { id: newId(), nowMs: tx.nowMs });
    const attempt =
      tx
        .tasksBySlot(service.id, slotOrNodeOf(task))
        .reduce((last, each) => Math.max(last, each.attempt ?? 0), 0) + 1;
    // A sidecar may write to the volumes of its target, so it must stop with it.
    const isLeased = targetTaskOf(tx, task)?.isLeased === true;
    return tx.create('task', { ...task, attempt, ...(isLeased && { isLeased }) });
  });
}

/** A stop is final: the change is rejected if another writer has stopped the task in the meantime. */
const patchUnlessStopped = (tx: WriteTx, taskId: string, fields: PatchFields<Task>): Task =>
  tx.patch('task', taskId, fields, { when: { desiredState: tx.get('task', taskId)?.desiredState ?? null } });

function stopTask(tx: WriteTx, { taskId, desiredState, reason, isInterrupted }: StopTask): void {
  const task = tx.get('task', taskId);
  if (task === undefined || compareTaskStates(desiredState, task.desiredState) <= 0) {
    return;
  }
  // The reason for a stop no longer holds if the task has meanwhile taken over, been lost or begun to serve.
  const { isChallenger = null, lostAtMs = null, startedAtMs = null } = task;
  const when = { isChallenger, lostAtMs, ...(desiredState === 'shutdown' && { startedAtMs }) };
  tx.patch(
    'task',
    taskId,
    { desiredState, lostAtMs: undefined, ...(isInterrupted === true && { isInterrupted }) },
    { when },
  );
  if (!isAssigned(task)) {
    // No agent will report the shutdown.
    tx.setTaskStatus(taskId, { ...task.status, state: 'shutdown', atMs: tx.nowMs, message: 'shutdown' });
  } else if (reason !== undefined) {
    tx.setTaskStatus(taskId, { ...task.status, reason });
  }
}

export function recordEvent(tx: WriteTx, service: Service, event: PlannedEvent): void {
  tx.record(
    defined({
      type: 'event',
      atMs: tx.nowMs,
      action: event.action,
      severity: event.severity,
      target:
        event.taskId === undefined
          ? { kind: 'service', id: service.id, name: service.spec.name }
          : { kind: 'task', id: event.taskId, name: service.spec.name },
      message: event.message,
      attributes: event.attributes === undefined ? undefined : { ...event.attributes },
    }),
  );
}
