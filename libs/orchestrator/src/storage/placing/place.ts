import { isNodeLocal, type Service, type Task, type Volume, type VolumeClaim } from '@skep/model';
import { isPromotable } from '@skep/model/standby';

import { claimsOf, identityOf, isGlobal, serviceClaims, type SlotSpec } from '../../core/tasks/claims.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import type { Demand } from '../../placement/scheduler/demand.ts';
import type { Explanation } from '../../placement/scheduler/explain.ts';
import type { NodeSet } from '../../placement/scheduler/node-set.ts';
import { scheduleGroup, schedulePreassigned, type GroupResult } from '../../placement/scheduler/schedule.ts';
import {
  hadData,
  isBinding,
  locate,
  meetsConstraints,
  type Location,
  type SlotClaim,
} from '../copies/locate.ts';
import { isFailoverEnabled, type VolumeIndex } from '../copies/volume-index.ts';
import { WAIT, copyNodeState, type CopyNodeState } from '../copies/wait-reasons.ts';
import { hasStandbys, setOf, transferOfSet } from '../replication/sets.ts';

export interface PlaceContext {
  readonly index: VolumeIndex;
  readonly nodes: NodeSet;
  readonly service: Service;
  readonly demand: Demand;
  readonly nowMs: number;
  /** False forbids a start without the data, even if volume failover is enabled. */
  readonly canFailOver?: boolean;
}

export type PlacedTask = SlotSpec & Pick<Task, 'id' | 'nodeId'>;

export interface VolumeResult extends GroupResult {
  /** The copies that the task left behind, because volume failover is enabled. */
  readonly abandoned?: readonly Volume[];
}

const hasCopyOn = (copies: readonly Volume[] | undefined, nodeId: string): boolean =>
  copies?.some((copy) => copy.nodeId === nodeId) === true;

/** Like {@link hasCopyOn}, for a test of every node. */
function holdersOf(copies: readonly Volume[]): (nodeId: string) => boolean {
  const nodeIds = new Set(copies.map(({ nodeId }) => nodeId));
  return (nodeId) => nodeIds.has(nodeId);
}

/** Finds a node for one task that has volumes, and binds its slot to the copies on that node. */
export function placeWithVolumes(context: PlaceContext, task: PlacedTask): VolumeResult {
  const { index, nodes, service, demand } = context;
  const preassigned = task.nodeId === undefined ? undefined : index.tx.get('node', task.nodeId);
  const claims = claimsOf(service, task, preassigned && identityOf(preassigned));
  const locations = claims.map((claim) => locate(index, { service, task, claim }));
  const wait = locations.find((location) => location.wait !== undefined)?.wait;
  if (wait !== undefined) {
    return unplaced(task, wait);
  }
  const result =
    task.nodeId === undefined
      ? placeUnassigned(context, task, { claims, locations })
      : schedulePreassigned(nodes, { ...demand, maxReplicasPerNode: 0 }, { ...task, nodeId: task.nodeId });
  result.placed.forEach(({ nodeId }) => bindTask(index, service, { ...task, nodeId }));
  releaseAbandoned(index, { service, task }, claims, result);
  return result;
}

/** After a volume failover, the slot is free for the data that its new task writes. */
function releaseAbandoned(
  index: VolumeIndex,
  { service, task }: Pick<SlotClaim, 'service' | 'task'>,
  claims: readonly VolumeClaim[],
  { abandoned = [] }: VolumeResult,
): void {
  abandoned
    .filter((copy) => claims.some(({ name, isFound }) => isFound === true && name === copy.name))
    .forEach((copy) => index.unbind(copy, { service: service.spec.name, slot: task.slot }));
}

/** Binds the slot of a task to the volumes that it uses on its node. */
export function bindTask(
  index: VolumeIndex,
  service: Service,
  task: SlotSpec & { readonly nodeId: string },
): void {
  const { nodeId, slot } = task;
  const node = index.tx.get('node', nodeId);
  for (const claim of claimsOf(service, task, node && identityOf(node))) {
    const copy = index.copyOn(nodeId, claim.name);
    // Only its node knows whether a task has such data there.
    if (claim.isFound !== true && isBinding(claim, copy) && copy?.stale === undefined) {
      // Only a name with a node template can leave a stale binding under another name.
      const previous = claim.isPerNode && slot > 0 ? index.copiesFor(service, task, claim) : [];
      previous
        .filter((each) => each.nodeId !== nodeId)
        .forEach((each) => index.unbind(each, { service: service.spec.name, slot }));
      index.bind(service, slot, { name: claim.name, nodeId });
      releaseEmptyCopies(index, claim.name);
    }
  }
}

/** A removed service that never wrote to its copy must find the data of the other services when it returns. */
function releaseEmptyCopies(index: VolumeIndex, name: string): void {
  for (const copy of index.takeChanged(name)) {
    if (!hadData(copy) && copy.expectedDataId === undefined && index.boundServices(copy).length === 0) {
      copy.users?.forEach((user) => index.unbind(copy, user));
    }
  }
}

function unplaced({ id }: PlacedTask, explanation: Explanation): GroupResult {
  return { placed: [], unplaced: [id], explanation };
}

interface Located {
  readonly claims: readonly VolumeClaim[];
  readonly locations: readonly Location[];
}

function placeUnassigned(context: PlaceContext, task: PlacedTask, located: Located): VolumeResult {
  const { index, service } = context;
  const { tx } = index;
  const required = located.locations.flatMap(({ required: copies }) =>
    copies === undefined ? [] : [copies],
  );
  const [first, ...others] = required;
  if (first === undefined) {
    return placeAmong(context, task, located, () => true);
  }
  const common = first.filter(({ nodeId }) => others.every((copies) => hasCopyOn(copies, nodeId)));
  const [copy] = common;
  if (copy === undefined) {
    return unplaced(task, explainSplit(required));
  }
  const usable = common.filter((each) => copyNodeState(tx, each) === 'ready');
  const isHeld = common.some(({ nodeId }) => tx.get('node', nodeId)?.status.isHeld === true);
  // The standby of a replicated volume takes over instead.
  const canFailOver = !isHeld && !hasStandbys(tx, copy) && (context.canFailOver ?? isFailoverEnabled(tx));
  if (canFailOver && !usable.some(({ nodeId }) => meetsConstraints(tx, service, nodeId))) {
    const result = placeAmong(context, task, located, () => true);
    // Otherwise the reason names the volume: the remedy for a constraint would start the task without its data.
    if (result.placed.length > 0) {
      return { ...result, abandoned: required.flat() };
    }
  }
  const [candidate = copy] = usable;
  const state = copyNodeState(tx, candidate);
  if (state !== 'ready') {
    return unplaced(task, explainUnavailable(index, candidate, state));
  }
  const result = placeAmong(context, task, located, holdersOf(usable));
  const { explanation } = result;
  return explanation === undefined || explanation.reason.code === 'sched.volumeStale'
    ? result
    : unplaced(task, WAIT.nodeUnfit(candidate, explanation));
}

/** The reason of a replicated volume names its switchover, or the standby that can take over. */
function explainUnavailable(
  index: VolumeIndex,
  copy: Volume,
  state: Exclude<CopyNodeState, 'ready'>,
): Explanation {
  const set = setOf(index.tx, copy);
  const transfer = set && transferOfSet(index, set);
  if (transfer?.set?.kind === 'switchover') {
    return WAIT.moving(copy.name, nodeTitle(index.tx, transfer.toNodeId));
  }
  const standby = set?.standbys.find(isPromotable);
  return WAIT.nodeUnavailable(copy, state, standby && nodeTitle(index.tx, standby.nodeId));
}

/** Explains a placement that fails because no node has all required volumes. */
function explainSplit(required: readonly (readonly Volume[])[]): Explanation {
  const copies = required.flat();
  for (const one of copies) {
    const other = required.find((each) => !hasCopyOn(each, one.nodeId))?.[0];
    if (other !== undefined) {
      return WAIT.split(one, other);
    }
  }
  return WAIT.ambiguous(copies[0]?.name ?? '', copies);
}

/** Tries the preferred nodes first, then all that `isAllowed` accepts. */
function placeAmong(
  context: PlaceContext,
  task: PlacedTask,
  { claims, locations }: Located,
  isAllowed: (nodeId: string) => boolean,
): GroupResult {
  const { index, nodes, service, demand, nowMs } = context;
  const excluded = locations.flatMap((location) => location.excluded ?? []);
  // A task on the target of a move would create an empty volume of that name there.
  const targets = index
    .activeTransfers()
    .filter(({ volumes }) => volumes.some(({ name }) => claims.some((claim) => claim.name === name)))
    .filter(({ backup, set }) => backup === undefined && set?.kind !== 'convert')
    .map(({ toNodeId }) => toNodeId);
  const attempt = (isPreferred: (nodeId: string) => boolean): GroupResult => {
    const among = (nodeId: string): boolean =>
      demand.among?.(nodeId) !== false &&
      isAllowed(nodeId) &&
      isPreferred(nodeId) &&
      !hasCopyOn(excluded, nodeId) &&
      !targets.includes(nodeId);
    return scheduleGroup(nodes, { ...demand, among }, [task.id], nowMs);
  };
  for (const isPreferred of preferences(index, service, { claims, locations })) {
    const result = attempt(isPreferred);
    if (result.placed.length > 0) {
      return result;
    }
  }
  const result = attempt(() => true);
  const blocking = excluded.filter(
    ({ nodeId }) => isAllowed(nodeId) && meetsConstraints(index.tx, service, nodeId),
  );
  const [stale] = blocking;
  return result.placed.length === 0 && stale !== undefined
    ? unplaced(task, WAIT.stale(stale.name, blocking))
    : result;
}

/** Returns predicates for the nodes to try first, best first. */
function preferences(
  index: VolumeIndex,
  service: Service,
  { claims, locations }: Located,
): ((nodeId: string) => boolean)[] {
  const preferred = locations.flatMap((location) => location.preferred ?? []);
  const { peers, names } = sharingGroup(index, service, claims);
  const withCopy = preferred.length === 0 ? [] : [holdersOf(preferred)];
  if (peers.length === 0) {
    return withCopy;
  }
  const anchors = [...names].flatMap((name) => index.copies(name)).filter(({ stale }) => stale === undefined);
  const suitsPeers = (nodeId: string): boolean =>
    peers.every((peer) => meetsConstraints(index.tx, peer, nodeId));
  const hasAnchor = holdersOf(anchors);
  return [(nodeId) => hasAnchor(nodeId) && suitsPeers(nodeId), suitsPeers, ...withCopy];
}

/** The other services that must run on the same node, directly or through further volumes, and all their volumes. */
function sharingGroup(
  index: VolumeIndex,
  service: Service,
  claims: readonly VolumeClaim[],
): { readonly peers: readonly Service[]; readonly names: ReadonlySet<string> } {
  const sharedNames = (all: readonly VolumeClaim[]): string[] =>
    all.filter(isNodeLocal).map(({ name }) => name);
  const names = new Set(sharedNames(claims));
  const peers = new Set<Service>();
  // Set iteration also visits the elements that are added during it.
  for (const name of names) {
    for (const other of index.servicesOf(name)) {
      if (other.id !== service.id && !isGlobal(other) && !peers.has(other)) {
        peers.add(other);
        sharedNames(serviceClaims(other)).forEach((each) => names.add(each));
      }
    }
  }
  return { peers: [...peers], names };
}
