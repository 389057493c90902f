import { defined, isDeepEqual } from '@skep/kernel';
import {
  compareTaskStates,
  hasAutomaticFailover,
  isLostTask,
  isStatusStale,
  type Actor,
  type NetworkAttachmentConfig,
  type PortConfig,
  type Service,
  type ServiceSpec,
  type Task,
} from '@skep/model';
import type { NewObject, WriteTx } from '@skep/store';

import { keepSlotOrder } from '../clock/repair-times.ts';
import { runAfterChange } from '../pre-start/request-run.ts';
import { restrictedRollback } from '../routes/restrictions.ts';
import { withAutoscaledReplicas } from '../tasks/autoscale-policy.ts';
import { fallbackOf, following, provenFields, runsOnce, withRunRevision } from '../tasks/good-revision.ts';
import { rollbackRecord } from '../tasks/rolled-back.ts';
import { targetTaskOf } from '../tasks/sidecars.ts';
import { skipRun } from '../tasks/skipped-run.ts';
import { nextSpecVersion } from '../tasks/spec-version.ts';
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
  const service = (planned.isLastGood === true ? fallbackOf(owner) : undefined) ?? withRunRevision(owner);
  const ports = portsOf(owner, service.spec);
  return {
    id: context.id,
    serviceId: service.id,
    serviceName: service.spec.name,
    slot: planned.slot,
    spec: service.spec.task,
    specVersion: service.specVersion,
    status: defined({
      state: 'new',
      atMs: context.nowMs,
      message: 'created',
      reason: planned.reason,
    }),
    desiredState: planned.desiredState,
    networks: [],
    ...(planned.nodeId === undefined ? {} : { nodeId: planned.nodeId }),
    ...(service.spec.labels === undefined ? {} : { labels: service.spec.labels }),
    ...(hasAutomaticFailover(service.spec) ? { isLeased: true } : {}),
    ...(ports === undefined || ports.length === 0 ? {} : { endpointPorts: ports }),
    ...(service.jobIteration === undefined
      ? {}
      : { jobIteration: planned.jobIteration ?? service.jobIteration }),
    ...(planned.startAfterMs === undefined ? {} : { startAfterMs: planned.startAfterMs }),
    ...(planned.restarts === undefined ? {} : { restarts: planned.restarts }),
    ...(planned.generation === undefined ? {} : { generation: planned.generation }),
    ...defined<Pick<Task, 'replaces' | 'targetTaskId'>>({
      replaces: planned.replaces,
      targetTaskId: planned.targetTaskId,
    }),
    ...(planned.loop === undefined ? {} : { loop: planned.loop }),
  };
}

/** Writes a plan to the transaction. Returns the new tasks, which still need addresses and a node. */
export function applyTaskPlan(tx: WriteTx, service: Service, plan: TaskPlan, newId: () => string): Task[] {
  // A slot has one active task, so replacements are stopped before their originals are adopted.
  plan.stop.forEach((stop) => stopTask(tx, stop));
  for (const { taskId, desiredState } of plan.adopt ?? []) {
    const { status } = tx.patch('task', taskId, { desiredState, lostAtMs: undefined });
    if (isStatusStale(status)) {
      tx.setTaskStatus(taskId, defined({ ...status, reason: undefined }));
    }
  }
  for (const taskId of plan.start) {
    if (tx.get('task', taskId)?.desiredState === 'ready') {
      tx.patch('task', taskId, { desiredState: 'running' });
    }
  }
  for (const { taskId, reason } of plan.explain) {
    const status = tx.get('task', taskId)?.status;
    if (status !== undefined) {
      tx.setTaskStatus(taskId, { ...status, reason });
    }
  }
  const current = applyUpdate(tx, service, plan);
  plan.events.forEach((event) => recordEvent(tx, service, event));
  return plan.create.map((planned) => {
    const task = newTask(current, planned, { id: newId(), nowMs: tx.nowMs });
    keepSlotOrder(tx, task);
    // A sidecar may write to the volumes of its target, so it must stop with it.
    return tx.create('task', targetTaskOf(tx, task)?.isLeased === true ? { ...task, isLeased: true } : task);
  });
}

function stopTask(tx: WriteTx, { taskId, desiredState, reason, isInterrupted, isLost }: StopTask): void {
  const task = tx.get('task', taskId);
  if (task === undefined || (compareTaskStates(desiredState, task.desiredState) <= 0 && !isLostTask(task))) {
    return;
  }
  const isAssigned = compareTaskStates(task.status.state, 'assigned') >= 0;
  tx.patch('task', taskId, {
    desiredState,
    lostAtMs: isLost === true && isAssigned ? tx.nowMs : undefined,
    ...(isInterrupted === true ? { isInterrupted } : {}),
  });
  if (!isAssigned) {
    // No agent will report the shutdown.
    tx.setTaskStatus(taskId, { ...task.status, state: 'shutdown', atMs: tx.nowMs, message: 'shutdown' });
  } else if (reason !== undefined) {
    tx.setTaskStatus(taskId, { ...task.status, reason });
  }
}

/** The actor of an automatic rollback. */
const SYSTEM_ACTOR: Actor = { name: 'system', from: 'leader', via: 'system' };

/** Writes the update status. A rollback also restores a spec and records it as a new revision. */
function applyUpdate(tx: WriteTx, service: Service, plan: TaskPlan): Service {
  const when = { specVersion: service.specVersion };
  const proven = plan.isProven === true ? provenFields(service) : undefined;
  if (plan.updateStatus === undefined) {
    return proven === undefined ? service : tx.patch('service', service.id, proven, { when });
  }
  if (plan.rollbackTo === undefined) {
    return tx.patch('service', service.id, { ...proven, updateStatus: plan.updateStatus }, { when });
  }
  const { spec: target, declaredRestrictions } = restrictedRollback(service, plan.rollbackTo.spec);
  const previousSpec = withFreeAddresses(tx, withAutoscaledReplicas(target, service.spec), service.id);
  const specVersion = nextSpecVersion(tx, service);
  tx.record({
    type: 'serviceRevision',
    atMs: tx.nowMs,
    actor: SYSTEM_ACTOR,
    serviceId: service.id,
    revision: specVersion,
    spec: previousSpec,
    message: plan.updateStatus.message,
  });
  const restored = tx.patch(
    'service',
    service.id,
    {
      ...rollbackRecord(service, previousSpec),
      ...runAfterChange(
        tx.get('service', service.id) ?? service,
        { spec: previousSpec, specVersion },
        { isRollback: true },
      ),
      updateStatus: plan.updateStatus,
      spec: previousSpec,
      declaredRestrictions,
      specVersion,
      lastGood: following(service.lastGood, { spec: previousSpec, specVersion }),
      waitingFor: undefined,
      isPreviousUnserved: undefined,
      previousSpec: undefined,
      // The failed spec is dropped, but its version still identifies its tasks.
      previousSpecVersion: service.specVersion,
    },
    { when },
  );
  return runsOnce(tx, service) ? skipRun(tx, restored, service) : restored;
}

/** Drops static VIPs that another object has claimed since. A rollback cannot wait, so it uses dynamic ones instead. */
function withFreeAddresses(tx: WriteTx, spec: ServiceSpec, serviceId: string): ServiceSpec {
  const isTaken = ({ target, ipv4Address }: NetworkAttachmentConfig): boolean => {
    const owner = ipv4Address === undefined ? undefined : tx.ownerOfAddress(target, ipv4Address);
    return owner !== undefined && owner.id !== serviceId;
  };
  const { networks = [] } = spec.task;
  if (!networks.some(isTaken)) {
    return spec;
  }
  const free = networks.map((network) => {
    const { ipv4Address: _taken, ...rest } = network;
    return isTaken(network) ? rest : network;
  });
  return { ...spec, task: { ...spec.task, networks: free } };
}

function recordEvent(tx: WriteTx, service: Service, event: PlannedEvent): void {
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
