import { SwarmError, defined } from '@skep/kernel';
import {
  STACK_LABEL,
  isSidecar,
  sidecarTargetOf,
  type Actor,
  type OneOffOptions,
  type Service,
  type Task,
  type TaskSpec,
} from '@skep/model';
import { hasAutomaticFailover } from '@skep/model/task-lease';
import type { ReadTx, WriteTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { resolveNode, resolveService } from '../../core/commands/resolve.ts';
import { assertNotHeld } from '../../core/commands/stack-hold.ts';
import { concurrentTasks, exclusiveClaims, isGlobal } from '../../core/tasks/claims.ts';
import { isActive, isAlive } from '../../core/tasks/slot.ts';
import type { AddressAllocator } from '../../placement/allocator/ipam.ts';
import type { Placement } from '../../placement/scheduler/schedule.ts';
import { withReleasedRevision } from '../releases/released-revision.ts';
import { targetTasksOf } from '../sidecars/sidecar-targets.ts';
import { oneOffNetworks } from './one-off-networks.ts';
import { oneOffSpecOf } from './one-off-spec.ts';
import { placeOneOff } from './place-one-off.ts';

export interface OneOffRequest {
  /** An ID or name. */
  readonly service: string;
  readonly options: OneOffOptions;
  readonly actor: Actor;
  readonly requestId: string;
  /** For the check of a restore drill: the task has this spec and node, and joins no network of the service. */
  readonly sandbox?: { readonly task: TaskSpec; readonly nodeId: string; readonly slot: number };
}

/**
 * Creates a one-off task of a service, with its addresses and its node.
 * @throws SwarmError `not_found`, `invalid_argument`, or `failed_precondition` if the task cannot run now.
 */
export function createOneOff(
  tx: WriteTx,
  { service: ref, options, actor, requestId, sandbox }: OneOffRequest,
  { id, allocator }: { readonly id: string; readonly allocator: AddressAllocator },
): Task {
  const service = withReleasedRevision(tx, resolveService(tx, ref));
  assertNotHeld(tx, service.spec.labels?.[STACK_LABEL]);
  const node = sandbox?.nodeId ?? options.node;
  const selected = node === undefined ? undefined : resolveNode(tx, node);

  const { spec, slot, nodeId, generic, networks, targetTaskId } =
    sandbox === undefined
      ? {
          ...placeWithService(tx, service, options, { id, nodeId: selected?.id }),
          networks: oneOffNetworks(tx, service, allocator),
        }
      : {
          ...sandbox,
          spec: oneOffSpecOf({ ...service, spec: { ...service.spec, task: sandbox.task } }, options),
          targetTaskId: undefined,
          generic: [],
          networks: [],
        };
  const { cols, rows, env, timeoutMs } = options;
  const terminalSize = cols === undefined || rows === undefined ? undefined : { cols, rows };
  return tx.create(
    'task',
    defined({
      id,
      serviceId: id,
      serviceName: service.spec.name,
      oneOff: defined({ serviceId: service.id, actor, env, terminalSize, timeoutMs }),
      slot,
      nodeId,
      spec,
      specVersion: service.specVersion,
      labels: service.spec.labels,
      isLeased: (sandbox === undefined && hasAutomaticFailover(service.spec)) || undefined,
      status: { state: 'assigned' as const, atMs: tx.nowMs, message: 'scheduler assigned task to node' },
      desiredState: 'running' as const,
      networks,
      targetTaskId,
      assignedGenericResources: generic.length === 0 ? undefined : [...generic],
      requestId,
    }),
  );
}

function placeWithService(
  tx: WriteTx,
  service: Service,
  options: OneOffOptions,
  { id, nodeId }: { readonly id: string; readonly nodeId: string | undefined },
): Placement & Pick<Task, 'spec' | 'slot' | 'targetTaskId'> {
  assertNoSecondWriter(tx, service, options);
  const spec = oneOffSpecOf(service, options);
  const slot = slotOf(tx, service, { slot: options.slot, nodeId });
  const target = isSidecar(service.spec) ? targetToJoin(tx, service, { slot, nodeId }) : undefined;
  const placement = placeOneOff(tx, { service, task: { id, spec, slot }, nodeId: target?.nodeId ?? nodeId });
  return { ...placement, spec, slot, targetTaskId: target?.id };
}

/** Returns the task whose network namespace a one-off task of a sidecar joins. */
function targetToJoin(tx: ReadTx, service: Service, { slot, nodeId }: Pick<Task, 'slot' | 'nodeId'>): Task {
  const target = targetTasksOf(tx, service)
    ?.filter((task) => isActive(task) && ['starting', 'running'].includes(task.status.state))
    .find((task) => task.slot === slot && (nodeId === undefined || task.nodeId === nodeId));
  if (target === undefined) {
    const name = sidecarTargetOf(service.spec.task) ?? '';
    const problem = `${service.spec.name} uses the network of ${name}, which has no running task for this slot or node`;
    throw new SwarmError('failed_precondition', `${problem}; see "swarm service ps ${name}"`);
  }
  return target;
}

/** Without a command, the task would run the service's own program on data that another instance has open. */
function assertNoSecondWriter(tx: ReadTx, service: Service, { cmd = [], entrypoint }: OneOffOptions): void {
  const [claim] = cmd.length === 0 && entrypoint === undefined ? exclusiveClaims(service) : [];
  if (claim === undefined) {
    return;
  }
  const problem = `without a command, a second instance of ${service.spec.name} would write to ${claim.name}`;
  if (tx.tasksByService(service.id).some(isAlive)) {
    const remedy = 'specify a command, or stop the service first';
    throw invalidField('cmd', `${problem} while the service uses it: ${remedy}`);
  }
  // A stopping task is ignored: its client can have the exit code before the node has reported the end.
  const other = tx
    .list('task')
    .find((task) => task.oneOff?.serviceId === service.id && isActive(task) && isAlive(task));
  if (other !== undefined) {
    const remedy = 'specify a command, or wait until that task has ended';
    throw invalidField('cmd', `${problem} while the one-off task ${other.id} uses it: ${remedy}`);
  }
}

/** Returns the slot whose volumes the task mounts. */
function slotOf(
  tx: ReadTx,
  service: Service,
  { slot, nodeId }: { readonly slot: number | undefined; readonly nodeId: string | undefined },
): number {
  const { name } = service.spec;
  if (isGlobal(service)) {
    if (slot !== undefined) {
      throw invalidField('slot', `${name} is a global service and has no slots: select a node instead`);
    }
    return 0;
  }
  // A scale-down keeps the volumes of the removed slots, and may leave gaps.
  const bound = tx
    .list('volume')
    .flatMap(({ users = [], nodeId: holder }) => users.map((user) => ({ ...user, nodeId: holder })))
    .filter((user) => user.service === name && user.slot > 0);
  const active = tx.tasksByService(service.id).filter(isActive);
  if (slot === undefined) {
    const lowest = [active, bound]
      .map((all) => all.filter((each) => nodeId === undefined || each.nodeId === nodeId))
      .concat([active])
      .find(({ length }) => length > 0);
    return lowest?.reduce((min, each) => Math.min(min, each.slot), Infinity) ?? 1;
  }
  const isNext = active.length === 0 && slot <= Math.max(1, concurrentTasks(service));
  if (!isNext && ![...active, ...bound].some((each) => each.slot === slot)) {
    throw invalidField('slot', `${name} has no slot ${String(slot)}; "swarm service ps ${name}" lists them`);
  }
  return slot;
}
