import { SwarmError } from '@skep/kernel';
import { isDataDirectory, type Service, type Volume, type VolumeUser } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { requireCluster, resolveNode, resolveService } from '../../core/commands/resolve.ts';
import { concurrentTasks, isGlobal } from '../../core/tasks/claims.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import {
  displaceWaitingSlots,
  ensureCopy,
  mergeUsers,
  repinServices,
} from '../../storage/bindings/bindings.ts';
import { doubtBindings } from '../../storage/bindings/succession.ts';
import { hasOtherData, hasUsers, isSuperseded, problemOf } from '../../storage/copies/copy-problems.ts';
import { liveTasksOn } from '../../storage/copies/holds.ts';
import { promoteCopy, retireCopy } from '../../storage/copies/marks.ts';
import { assertNotInTransfer, precondition } from '../../storage/copies/transfer-plan.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { describeProblem, isCopyLost, nodeNames } from '../../storage/copies/wait-reasons.ts';
import { assertNoStandby, assertNotStandby } from '../../storage/replication/guards.ts';
import { enterPhase } from '../../storage/transfers/transfer-steps.ts';
import { movedCopies } from '../../storage/transfers/transfer-switch.ts';
import { resolveTarget } from './target-node.ts';

/** Returns the copies on the referenced node, which may be a removed node or several nodes with the same name. */
export function copiesOnNode(copies: readonly Volume[], tx: ReadTx, ref: string): Volume[] {
  const named = copies.filter(({ nodeId, nodeName }) => nodeId === ref || nodeName === ref);
  const isKnown = tx.list('volume').some(({ nodeId, nodeName }) => nodeId === ref || nodeName === ref);
  if (isKnown) {
    return named;
  }
  const { id } = resolveNode(tx, ref);
  return copies.filter(({ nodeId }) => nodeId === id);
}

export interface UseVolumeInput {
  readonly volume: string;
  readonly node: string;
  readonly service?: string | undefined;
  readonly slot?: number | undefined;
  readonly allowEmpty?: boolean | undefined;
}

/**
 * Binds services to the copy on one node. A copy that loses its last user becomes stale, which restarts its tasks on the
 * chosen copy. No files change.
 * @throws SwarmError `not_found`, `failed_precondition`, `invalid_argument`.
 */
export function useVolume(tx: WriteTx, input: UseVolumeInput): Volume {
  const { volume: name } = input;
  const node = resolveTarget(tx, input.node) ?? resolveNode(tx, input.node);
  const title = nodeTitle(tx, node.id);
  const index = new VolumeIndex(tx);
  const copies = index.copies(name);
  const services = servicesToBind(index, input);
  const chosen = copies.find(({ nodeId }) => nodeId === node.id);
  assertNotStandby(index, { name, nodeId: node.id });
  copies
    .filter((copy) => copy !== chosen && copy.observed?.setId !== chosen?.observed?.setId)
    .forEach((copy) => assertNoStandby(tx, copy));
  if (input.allowEmpty !== true) {
    assertHasData({ name, nodeName: title }, chosen, copies);
  }
  [...copies, { name, nodeId: node.id }].forEach((copy) => assertNotInTransfer(index, copy));
  const promotion = { acceptsEmpty: input.allowEmpty };
  if (chosen !== undefined && isConfirmation(index, chosen, input)) {
    return promoteCopy(tx, chosen, promotion);
  }
  const users = services.flatMap((service) => slotsToBind(index, service, input));
  const isRebound = (user: VolumeUser): boolean =>
    users.some(({ service, slot }) => service === user.service && slot === user.slot);
  for (const copy of copies.filter(
    (each) => each !== chosen && (each.stale === undefined || hasUsers(each)),
  )) {
    const remaining = (copy.users ?? []).filter((user) => !isRebound(user));
    const hasLostUsers = remaining.length < (copy.users ?? []).length;
    const isAbandoned = index.boundServices({ ...copy, users: remaining }).length === 0;
    if (hasLostUsers) {
      repinServices(tx, { ...copy, users: (copy.users ?? []).filter(isRebound) }, node);
    }
    if (isAbandoned && (hasLostUsers || input.service === undefined)) {
      retireCopy(tx, copy, 'replaced');
    } else if (hasLostUsers) {
      tx.patch('volume', copy.id, { users: remaining });
    }
  }
  const target = freeTarget(
    tx,
    ensureCopy(tx, node.id, name),
    copies.filter((copy) => copy.users?.some(isRebound)),
  );
  return promoteCopy(
    tx,
    tx.patch('volume', target.id, { users: mergeUsers(target.users, users) }),
    promotion,
  );
}

/** A choice for some slots must not give that data to other slots, which wait at the chosen node. */
function freeTarget(tx: WriteTx, target: Volume, sources: readonly Volume[]): Volume {
  if (!hasOtherData(target) || sources.some(({ id }) => id === target.id)) {
    return target;
  }
  const vacated = sources.find(({ id }) => tx.get('volume', id)?.users === undefined);
  if (vacated !== undefined) {
    return displaceWaitingSlots(tx, target, vacated.id);
  }
  const bound = new VolumeIndex(tx).boundServices(target).map(({ spec }) => spec.name);
  const waiting = target.users?.find(({ service, slot }) => slot > 0 && bound.includes(service));
  if (waiting !== undefined) {
    const { service, slot } = waiting;
    throw precondition(
      `${service}.${String(slot)} waits on ${target.nodeName} for other data; select its copy first with ` +
        `"swarm volume use ${target.name} --service ${service} --slot ${String(slot)} --node NODE"`,
    );
  }
  return target;
}

/** Whether the request accepts the copy that holds some replicas, while the others keep their own copies. */
function isConfirmation(index: VolumeIndex, chosen: Volume, { slot }: UseVolumeInput): boolean {
  const bound = index.copies(chosen.name).filter(hasUsers);
  return slot === undefined && bound.length > 1 && hasUsers(chosen) && problemOf(index, chosen) !== undefined;
}

function assertHasData(
  { name, nodeName }: Pick<Volume, 'name' | 'nodeName'>,
  chosen: Volume | undefined,
  copies: readonly Volume[],
): void {
  const orEmpty = 'or pass --empty to start without its data';
  if (chosen === undefined && !isDataDirectory(name)) {
    const where = copies.length === 0 ? '' : ` (it is on ${nodeNames(copies)})`;
    throw precondition(
      `${nodeName} has no volume ${name}${where}; move it there with "swarm volume move", ${orEmpty}`,
    );
  }
  if (chosen?.observed?.missing !== undefined) {
    throw precondition(
      `${describeProblem(chosen, chosen.observed.missing)}; mount its disk, run "swarm volume restore ${name}", ${orEmpty}`,
    );
  }
}

function servicesToBind(index: VolumeIndex, { volume, service }: UseVolumeInput): Service[] {
  const bound = index.copies(volume).flatMap((copy) => index.boundServices(copy));
  const all = [...new Set([...bound, ...index.servicesOf(volume)])].filter((each) => !isGlobal(each));
  if (service === undefined) {
    if (all.length === 0 && !index.isKnown(volume)) {
      throw new SwarmError('not_found', `volume ${volume} not found`);
    }
    return all;
  }
  const found = resolveService(index.tx, service);
  if (!all.some(({ id }) => id === found.id)) {
    throw new SwarmError(
      'invalid_argument',
      `service ${found.spec.name} is global or does not mount ${volume}`,
    );
  }
  return [found];
}

/** The slots that are bound to the volume already, or else those that wait for it. */
function slotsToBind(index: VolumeIndex, service: Service, { volume, slot }: UseVolumeInput): VolumeUser[] {
  const { name } = service.spec;
  if (slot !== undefined) {
    return [{ service: name, slot }];
  }
  const byCopy = index
    .copies(volume)
    .map(({ users = [] }) => users.filter((user) => user.service === name))
    .filter((users) => users.length > 0);
  if (byCopy.length > 1 && concurrentTasks(service) > 1) {
    throw new SwarmError(
      'invalid_argument',
      `the replicas of ${name} use different copies of ${volume}; choose one with --service and --slot`,
    );
  }
  const slots = index.tx.tasksByService(service.id).map((task) => task.slot);
  const live = slots.filter((each) => index.isSlotLive(service, each));
  const bound = byCopy.flat().filter((user) => byCopy.length === 1 || live.includes(user.slot));
  return bound.length > 0 ? bound : [{ service: name, slot: live.length === 0 ? 1 : Math.min(...live) }];
}

interface CopyRef {
  readonly volume: string;
  readonly node: string;
  /** Required if a service is bound to the copy. */
  readonly force?: boolean | undefined;
}

/** Removes the record of a copy that no node can delete. Its services then start without its data. */
export function forgetVolume(tx: WriteTx, input: CopyRef): Volume {
  const { copy } = copyToForget(tx, input);
  tx.remove('volume', copy.id);
  return copy;
}

/**
 * `isTracked`: it is a data directory that its node reports.
 * @throws SwarmError `not_found`, `failed_precondition`.
 */
export function copyToForget(
  tx: ReadTx,
  input: CopyRef,
): { readonly copy: Volume; readonly isTracked: boolean } {
  const { volume: name } = input;
  const index = new VolumeIndex(tx);
  const copies = copiesOnNode(index.copies(name), tx, input.node);
  const copy = copies.find((each) => isCopyLost(tx, each)) ?? copies[0];
  if (copy === undefined) {
    throw new SwarmError('not_found', `volume ${name} not found on ${input.node}`);
  }
  if (!isCopyLost(tx, copy) && !isDataDirectory(name) && !isSuperseded(copy)) {
    throw precondition(`${copy.nodeName} is up and has volume ${name}; remove the volume instead`);
  }
  const [task] = isCopyLost(tx, copy) ? [] : liveTasksOn(tx, copy.nodeId, [name]);
  if (task !== undefined) {
    throw precondition(`${name} is in use by service ${task.serviceName}`);
  }
  assertNotInTransfer(index, copy);
  if (isCopyLost(tx, copy)) {
    assertNoStandby(tx, copy);
  }
  const services = index.boundServices(copy).map(({ spec }) => spec.name);
  if (services.length > 0 && input.force !== true) {
    throw precondition(
      `${name} on ${copy.nodeName} holds the data of service ${services.join(', ')}; to start without it, add --force (force=true)`,
    );
  }

  return { copy, isTracked: !isCopyLost(tx, copy) && isDataDirectory(name) };
}

/** Starts the recovery of a cluster that was restored from a backup: its services wait for their data. */
export function beginRecovery(tx: WriteTx): void {
  tx.patch('cluster', requireCluster(tx).id, { recovery: { sinceMs: tx.nowMs } });
  doubtBindings(tx);
  for (const transfer of new VolumeIndex(tx).activeTransfers()) {
    // Only the disks know whether the move has completed, so this must not return the data to the source.
    for (const { id } of transfer.phase === 'switching' ? movedCopies(tx, transfer) : []) {
      tx.patch('volume', id, { stale: { reason: 'moved', sinceMs: tx.nowMs } });
    }
    enterPhase(tx, { ...transfer, phase: 'copying' }, 'cancelled', 'the cluster was restored from a backup');
  }
}

/** Resumes scheduled backups. @throws SwarmError `failed_precondition` when no recovery is in progress. */
export function endRecovery(tx: WriteTx): void {
  const cluster = requireCluster(tx);
  if (cluster.recovery === undefined) {
    throw precondition('the cluster is not waiting for volumes');
  }
  tx.patch('cluster', cluster.id, { recovery: undefined });
  tx.record({
    type: 'event',
    atMs: tx.nowMs,
    action: 'cluster.recovered',
    severity: 'info',
    target: { kind: 'cluster', id: cluster.id, name: cluster.spec.name },
    message: 'Recovery finished; scheduled backups resumed',
  });
}
