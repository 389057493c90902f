import { isDataDirectory, isNodeLocal, type Service, type Volume, type VolumeClaim } from '@skep/model';
import { constraintSubject, constraintsOf, matchesConstraint } from '@skep/model/constraint';
import type { ReadTx } from '@skep/store';

import { concurrentTasks, isGlobal, type SlotSpec } from '../../core/tasks/claims.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import type { Explanation } from '../../placement/scheduler/explain.ts';
import { hasUsers, isSuperseded, problemOf } from './copy-problems.ts';
import { heldNodeOf, isStoppingTasks } from './holds.ts';
import { siblingsOf } from './transfer-groups.ts';
import { hasUser, isFailoverEnabled, type VolumeIndex } from './volume-index.ts';
import { WAIT, explainProblem, isCopyLost } from './wait-reasons.ts';

/** The placement restrictions that one volume imposes on a task. If no field is set, any node is allowed. */
export interface Location {
  /** No node is allowed yet. */
  readonly wait?: Explanation;
  /** The task must run on the node of one of these copies. */
  readonly required?: readonly Volume[];
  /** The nodes of these copies are tried first. */
  readonly preferred?: readonly Volume[];
  /** The task must not run on the node of any of these copies. */
  readonly excluded?: readonly Volume[];
}

/** A slot of a service, and one of its volumes. */
export interface SlotClaim {
  readonly service: Service;
  readonly task: SlotSpec & { readonly nodeId?: string | undefined };
  readonly claim: VolumeClaim;
}

/** Whether the copy on a node binds the tasks that use it. */
export const isBinding = (claim: VolumeClaim, copy: Volume | undefined): boolean =>
  isNodeLocal(claim) && (copy?.observed === undefined || isNodeLocal(copy.observed));

/** A copy that its node has not reported yet may have data. */
export const mayHaveData = ({ observed }: Volume): boolean => observed?.hasData !== false;

export const hadData = (copy: Volume): boolean => mayHaveData(copy) || copy.observed?.missing !== undefined;

export function meetsConstraints(tx: ReadTx, service: Service, nodeId: string): boolean {
  const node = tx.get('node', nodeId);
  return (
    node !== undefined &&
    constraintsOf(service.spec.task.placement).every((constraint) =>
      matchesConstraint(constraint, constraintSubject(node)),
    )
  );
}

/** Decides where a task can find one of its volumes. docs/storage.md lists the rules. */
export function locate(index: VolumeIndex, slotClaim: SlotClaim): Location {
  const { service, task, claim } = slotClaim;
  const copies = isGlobal(service)
    ? copiesOnOwnNode(index, slotClaim)
    : index.copiesFor(service, task, claim);
  const current = copies.filter(({ stale }) => stale === undefined);
  const excluded = copies.filter(({ stale }) => stale !== undefined);
  if (claim.isFound === true && !copies.some((copy) => isOwn(slotClaim, copy))) {
    return locateUnbound(index, slotClaim, { current, excluded });
  }
  const location =
    current.length === 0 ? locateAbsent(index, slotClaim, excluded) : choose(index, slotClaim, current);
  const needed = isNodeLocal(claim) ? neededCopies(slotClaim, copies, location) : [];
  const wait = transferWait(index, slotClaim, location) ?? dataWait(index, needed) ?? location.wait;
  return wait === undefined ? { ...location, excluded } : { wait };
}

const isOwn = ({ service, task }: SlotClaim, copy: Volume): boolean =>
  hasUser(copy, { service: service.spec.name, slot: task.slot });

/**
 * Found data restricts only a slot that is bound to it. Services with the same host path on different nodes are common,
 * and each has its own files there.
 */
function locateUnbound(
  index: VolumeIndex,
  slotClaim: SlotClaim,
  { current, excluded }: Record<'current' | 'excluded', readonly Volume[]>,
): Location {
  const wait = transferWait(index, slotClaim, {});
  const preferred = current.filter((copy) => !hasUsers(copy) && mayHaveData(copy));
  return wait === undefined ? { preferred, excluded } : { wait };
}

function copiesOnOwnNode(index: VolumeIndex, { service, task, claim }: SlotClaim): Volume[] {
  return claim.isPerNode
    ? index.copiesFor(service, task, claim).filter(({ nodeId }) => nodeId === task.nodeId)
    : [index.copyOn(task.nodeId ?? '', claim.name) ?? []].flat();
}

/** The copies whose problems block a slot. A slot without a binding could belong to any data that is unaccounted for. */
function neededCopies(
  slotClaim: SlotClaim,
  copies: readonly Volume[],
  location: Location,
): readonly Volume[] {
  const own = copies.filter((copy) => isOwn(slotClaim, copy));
  if (own.length > 0 || isGlobal(slotClaim.service)) {
    return own.length > 0 ? own : copies;
  }
  return [
    ...copies.filter(isSuperseded),
    ...(location.required ?? location.preferred ?? copies.filter((copy) => !hasUsers(copy))),
  ];
}

function dataWait(index: VolumeIndex, copies: readonly Volume[]): Explanation | undefined {
  for (const copy of copies) {
    const problem = problemOf(index, copy);
    if (problem !== undefined) {
      return explainProblem(copy, problem);
    }
  }
  const reachable = copies.filter((copy) => copy.stale === undefined && !isCopyLost(index.tx, copy));
  const unconfirmed = reachable.find(({ expectedDataId }) => expectedDataId !== undefined);
  const unmarked = reachable.find(({ pendingMark }) => pendingMark !== undefined);
  return unconfirmed === undefined
    ? unmarked && WAIT.moving(unmarked.name, unmarked.nodeName)
    : WAIT.searching(unconfirmed.name);
}

/** A task waits for a transfer unless it must use a copy that the transfer does not touch. */
function transferWait(
  index: VolumeIndex,
  { claim, task }: SlotClaim,
  location: Location,
): Explanation | undefined {
  const nodeIds = task.nodeId === undefined ? location.required?.map(({ nodeId }) => nodeId) : [task.nodeId];
  for (const transfer of index.activeTransfers().flatMap((each) => [each, ...siblingsOf(index.tx, each)])) {
    const isRestore = transfer.backup !== undefined;
    const isAffected =
      transfer.volumes.some(({ name }) => name === claim.name) &&
      (nodeIds?.some((id) => id === heldNodeOf(transfer) || id === transfer.fromNodeId) ?? true);
    // While a move copies, the source stays usable; only the target must not create the volume.
    if (isAffected && (isRestore || isStoppingTasks(transfer))) {
      return (isRestore ? WAIT.restoring : WAIT.moving)(claim.name, nodeTitle(index.tx, transfer.toNodeId));
    }
  }
  return undefined;
}

function locateAbsent(index: VolumeIndex, { service, claim }: SlotClaim, stale: readonly Volume[]): Location {
  if (stale.length > 0 && isNodeLocal(claim)) {
    return { wait: WAIT.stale(claim.name, stale) };
  }
  if (claim.isExternal && !claim.isPerNode && !isFailoverEnabled(index.tx)) {
    return { wait: WAIT.missing(claim.name) };
  }
  // Only a global task gets here while other nodes have the volume. Its node would create a plain directory.
  const shared = index.copies(claim.name).filter(({ observed }) => observed?.storage === 'network');
  if (shared.length > 0 && isNodeLocal(claim) && !isFailoverEnabled(index.tx)) {
    return { wait: WAIT.notShared(claim.name, shared) };
  }
  const isUnsearched =
    isDataDirectory(claim.name) && isNodeLocal(claim) && !isGlobal(service) && !index.isKnown(claim.name);
  return isUnsearched ? { wait: WAIT.searching(claim.name) } : {};
}

function choose(index: VolumeIndex, slotClaim: SlotClaim, current: readonly Volume[]): Location {
  const { service, claim } = slotClaim;
  if (isGlobal(service)) {
    return {};
  }
  if (!isNodeLocal(claim)) {
    return claim.isExternal ? { required: current } : {};
  }
  const local = current.filter((copy) => isBinding(claim, copy));
  const boundToSlot = local.filter((copy) => isOwn(slotClaim, copy));
  if (boundToSlot.length > 0) {
    return boundToSlot.length === 1
      ? { required: boundToSlot }
      : { wait: WAIT.ambiguous(claim.name, boundToSlot) };
  }
  // The mount does not have the options of these volumes, so any other node would create a plain directory.
  const network = current.filter(({ observed }) => observed?.storage === 'network');
  if (network.length > 0) {
    return { required: network };
  }
  if (local.length === 0) {
    return claim.isExternal ? { required: current } : {};
  }
  return chooseAmongBound(index, slotClaim, local) ?? chooseAmongUnbound(index, slotClaim, local);
}

/** Chooses for a slot without a binding, when other slots or services have one. */
function chooseAmongBound(
  index: VolumeIndex,
  { service, claim }: SlotClaim,
  copies: readonly Volume[],
): Location | undefined {
  const isPeer = (other: Service): boolean => other.id !== service.id && !isGlobal(other);
  const slotsOn = ({ users = [] }: Volume): number[] =>
    users.filter((user) => user.service === service.spec.name).map(({ slot }) => slot);
  const shared = copies.filter((copy) => index.boundServices(copy).some(isPeer));
  if (shared.length > 0) {
    return { required: shared };
  }
  const boundToService = copies.filter((copy) => slotsOn(copy).length > 0);
  const vacated = boundToService.filter(
    (copy) => !slotsOn(copy).some((slot) => index.isSlotLive(service, slot)),
  );
  if (vacated.length > 0) {
    return { required: vacated };
  }
  if (boundToService.length === 0) {
    return undefined;
  }
  if (index.servicesOf(claim.name).some(isPeer)) {
    return { required: boundToService };
  }
  // An additional replica gets a separate copy.
  const preferred = copies.filter((copy) => slotsOn(copy).length === 0);
  return claim.isExternal ? { required: copies, preferred } : { preferred };
}

/** Chooses for the first slot that uses an existing volume. */
function chooseAmongUnbound(
  index: VolumeIndex,
  { service, claim }: SlotClaim,
  copies: readonly Volume[],
): Location {
  const withData = copies.filter(hadData);
  if (withData.length === 0) {
    const isSpecial = claim.isExternal || copies.some(({ observed }) => observed?.storage === 'device');
    return isSpecial ? { required: copies } : { preferred: copies };
  }
  const allowed = withData.filter(({ nodeId }) => meetsConstraints(index.tx, service, nodeId));
  const isConstrained = constraintsOf(service.spec.task.placement).length > 0 && allowed.length > 0;
  const candidates = isConstrained ? allowed : withData;
  const distinct = new Set(candidates.map(({ id, observed }) => observed?.copyId ?? id));
  const isPerNodeData = candidates.every((copy) => index.boundServices(copy).some(isGlobal));
  return distinct.size <= Math.max(1, concurrentTasks(service)) || isPerNodeData
    ? { required: candidates }
    : { wait: WAIT.ambiguous(claim.name, candidates) };
}
