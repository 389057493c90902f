import { SwarmError } from '@skep/kernel';
import {
  isDataDirectory,
  isNodeLocal,
  isRenaming,
  volumeIdOf,
  type Node,
  type Service,
  type ServiceSpec,
  type Volume,
  type VolumeTransfer,
} from '@skep/model';
import { parseConstraint } from '@skep/model/constraint';
import type { ReadTx } from '@skep/store';

import { claimsOf, isGlobal } from '../../core/tasks/claims.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { demandOf } from '../../placement/scheduler/demand.ts';
import type { NodeSet } from '../../placement/scheduler/node-set.ts';
import { scheduleGroup } from '../../placement/scheduler/schedule.ts';
import { hasUsers, problemOf } from './copy-problems.ts';
import { mayHaveData } from './locate.ts';
import type { VolumeIndex } from './volume-index.ts';
import { describeProblem, isCopyLost } from './wait-reasons.ts';

export const precondition = (message: string): SwarmError => new SwarmError('failed_precondition', message);

/** A copy, and the copies on its node that must stay with it because a task uses both, or a set has both. */
export function colocatedCopies(index: VolumeIndex, first: Volume): Volume[] {
  const copies = new Map([[first.name, first]]);
  // Map iteration also visits the entries that are added during it.
  for (const copy of copies.values()) {
    setMembersBeside(index, copy).forEach((other) => copies.set(other.name, other));
    for (const { service, slot } of boundSlots(index, [copy])) {
      const claims = claimsOf(
        service,
        { spec: service.spec.task, slot },
        { id: copy.nodeId, hostname: copy.nodeName },
      );
      for (const { name } of claims.filter(isNodeLocal)) {
        const other = index.tx.get('volume', volumeIdOf(first.nodeId, name));
        if (
          other !== undefined &&
          (other.stale === undefined || hasUsers(other)) &&
          (other.observed === undefined || isNodeLocal(other.observed))
        ) {
          copies.set(name, other);
        }
      }
    }
  }
  return [...copies.values()];
}

/** One snapshot covers all volumes of a set, so they stay together while the set is replicated. */
function setMembersBeside({ tx }: VolumeIndex, { nodeId, observed }: Volume): Volume[] {
  const set = tx.get('volumeSet', observed?.setId ?? '');
  return (set?.volumes ?? [])
    .flatMap((name) => tx.get('volume', volumeIdOf(nodeId, name)) ?? [])
    .filter((other) => other.observed?.setId === set?.id && other.stale === undefined);
}

interface BoundSlot {
  readonly service: Service;
  readonly slot: number;
}

/** The slots of replicated services and jobs that are bound to one of the copies. */
function boundSlots(index: VolumeIndex, copies: readonly Volume[]): BoundSlot[] {
  const slots = new Map<string, BoundSlot>();
  for (const copy of copies) {
    for (const { service: name, slot } of copy.users ?? []) {
      const service = index.tx.byName('service', name);
      if (service !== undefined && !isGlobal(service) && index.mounts(service, slot, copy)) {
        slots.set(`${service.id}/${String(slot)}`, { service, slot });
      }
    }
  }
  return [...slots.values()];
}

/** Why a copy cannot be transferred to another node; undefined when it can. */
export function transferBlockerOf(index: VolumeIndex, copy: Volume): string | undefined {
  const { name, nodeName } = copy;
  const problem = problemOf(index, copy);
  if (problem !== undefined) {
    return `${describeProblem(copy, problem)}; see "swarm volume inspect ${name}"`;
  }
  if (copy.expectedDataId !== undefined && !isCopyLost(index.tx, copy)) {
    return `${nodeName} has not reported volume ${name} since the cluster was restored; try again`;
  }
  const storageProblem = storageBlockerOf(copy);
  if (storageProblem !== undefined) {
    return storageProblem;
  }
  const perNode = boundSlots(index, [copy]).find(({ service, slot }) =>
    claimsOf(service, { spec: service.spec.task, slot }, { id: copy.nodeId, hostname: nodeName }).some(
      (claim) => claim.name === name && claim.isPerNode,
    ),
  );
  if (perNode !== undefined) {
    return `service ${perNode.service.spec.name} uses a different volume name on each node`;
  }
  const global = index.boundServices(copy).find(isGlobal);
  return global === undefined
    ? undefined
    : `volume ${name} belongs to the global service ${global.spec.name}, which keeps one copy on each node`;
}

function storageBlockerOf({ name, nodeName, observed }: Volume): string | undefined {
  const isElsewhere =
    ['network', 'device'].includes(observed?.storage ?? '') || observed?.optionsDigest !== undefined;
  if (isElsewhere) {
    return isDataDirectory(name)
      ? `${name} is a single file or is on a network file system; stop its services, provide it on the other node, then run "swarm volume use ${name} --node NODE"`
      : `volume ${name} has driver options or a plugin, so its files are not in the data directory of ${nodeName}`;
  }
  return undefined;
}

/** Rewrites constraints that pin a spec to the node of `from` to name `to`. Returns `spec` itself if there are none. */
export function repinned(
  spec: ServiceSpec,
  from: Pick<Volume, 'nodeId' | 'nodeName'>,
  to: Node,
): ServiceSpec {
  const { constraints = [] } = spec.task.placement ?? {};
  const changed = constraints.map((text) => {
    const parsed = parseConstraint(text);
    const { key = '', operator = '', value = '' } = parsed.ok ? parsed.value : {};
    const pins: Readonly<Record<string, readonly [string, string | undefined]>> = {
      'node.id': [from.nodeId, to.id],
      'node.hostname': [from.nodeName, to.description?.hostname],
    };
    const [before, after] = pins[key.toLowerCase()] ?? [];
    const isPin = operator === '==' && before?.toLowerCase() === value.toLowerCase();
    return isPin && after !== undefined && after !== value ? `${key} == ${after}` : text;
  });
  return changed.every((text, at) => text === constraints[at])
    ? spec
    : { ...spec, task: { ...spec.task, placement: { ...spec.task.placement, constraints: changed } } };
}

export interface TargetRequest {
  readonly index: VolumeIndex;
  /** Receives the reservations, so that the transfers of one request do not overcommit a node. */
  readonly nodes: NodeSet;
  readonly names: readonly string[];
  /** The copies whose services follow. */
  readonly sources: readonly Volume[];
  readonly isMove: boolean;
  readonly replace: boolean;
  /** `replace` does not extend to a current copy, even on a node that the user has named. */
  readonly keepsCurrent?: boolean | undefined;
}

/** Why a node cannot be the target of a transfer; undefined when it can. */
function targetProblem(request: TargetRequest, node: Node, isRequested: boolean): SwarmError | undefined {
  const title = nodeTitle(request.index.tx, node.id);
  if (node.status.state !== 'ready') {
    return precondition(`${title} is ${node.status.state}`);
  }

  const conflict = conflictOn(request, node, isRequested && request.keepsCurrent !== true);
  if (conflict !== undefined) {
    return conflict;
  }
  const rejection = reserve(request, node);
  return rejection && precondition(`${rejection.name} cannot run on ${title}: ${rejection.why}`);
}

/** Why a transfer may not overwrite the copies that a node has. */
function conflictOn(request: TargetRequest, node: Node, isRequested: boolean): SwarmError | undefined {
  const { index, names, sources, isMove, replace } = request;
  const title = nodeTitle(index.tx, node.id);
  const isSharedDirectory = ({ name, observed }: Volume): boolean =>
    isMove && isDataDirectory(name) && sources.some((source) => source.observed?.copyId === observed?.copyId);
  // As a standby, that node keeps the writes that it alone has under another name.
  const isFormerPrimary = ({ stale, observed }: Volume): boolean =>
    isMove &&
    stale !== undefined &&
    index.tx.get('volumeSet', observed?.setId ?? '')?.standbys.some(({ nodeId }) => nodeId === node.id) ===
      true;
  for (const copy of names.flatMap((name) => index.tx.get('volume', volumeIdOf(node.id, name)) ?? [])) {
    const [service] = isMove ? index.boundServices(copy) : [];
    if (service !== undefined) {
      return precondition(
        `${title} has its own copy of volume ${copy.name}, which service ${service.spec.name} uses`,
      );
    }
    // A current copy is only overwritten on a node that the user has named.
    const mayReplace = (replace && (isRequested || copy.stale !== undefined)) || isFormerPrimary(copy);
    if (copy.observed !== undefined && mayHaveData(copy) && !mayReplace && !isSharedDirectory(copy)) {
      const conflict =
        copy.stale === undefined
          ? `volume ${copy.name} is not empty`
          : `there is a stale copy of volume ${copy.name}`;
      return new SwarmError(
        'already_exists',
        `${conflict} on ${title}; remove it first, or ${replace ? 'choose another node' : 'overwrite it with --replace'}`,
      );
    }
  }
  return undefined;
}

const reservationId = ({ service, slot }: BoundSlot): string => `transfer/${service.id}/${String(slot)}`;

/** Reserves resources on a node for the tasks that follow the volumes. On failure nothing stays reserved. */
function reserve(
  { index, nodes, sources }: TargetRequest,
  node: Node,
): { readonly name: string; readonly why: string } | undefined {
  const [from] = sources;
  const slots = boundSlots(index, sources);
  if (from === undefined) {
    return undefined;
  }
  for (const bound of slots) {
    nodes.track(index.tx, bound.service.id);
    const spec = repinned(bound.service.spec, from, node);
    const demand = demandOf(index.tx, { ...bound.service, spec }, { spec: spec.task });
    const among = (nodeId: string): boolean => nodeId === node.id;
    // A slot without a task needs no resources, but the node must still pass the filters.
    const { explanation } = scheduleGroup(nodes, { ...demand, among }, [reservationId(bound)], 0);
    if (!index.isSlotLive(bound.service, bound.slot)) {
      nodes.unplace(reservationId(bound));
    }
    if (explanation !== undefined) {
      slots.forEach((each) => nodes.unplace(reservationId(each)));
      return { name: spec.name, why: explanation.text };
    }
  }
  return undefined;
}

/**
 * Validates the requested node. Without one, chooses the first suitable node of `preferred`, then the least loaded.
 * @throws SwarmError `failed_precondition`, `already_exists`.
 */
export function chooseTarget(
  request: TargetRequest,
  requested: Node | undefined,
  preferred: readonly Node[] = [],
): Node {
  const [source] = request.sources;
  const others = [...request.nodes.all()]
    .filter((info) => info.isReady && info.id !== source?.nodeId)
    .sort((a, b) => a.taskCount - b.taskCount || (a.id < b.id ? -1 : 1))
    .map(({ node }) => node);
  const problems = new Set<string>();
  for (const node of requested === undefined ? [...preferred, ...others] : [requested]) {
    const problem = targetProblem(request, node, requested !== undefined);
    if (problem === undefined) {
      return node;
    }
    if (requested !== undefined) {
      throw problem;
    }
    problems.add(problem.message);
  }
  const why = [...problems].slice(0, 3).join('; ') || 'no other node is ready and active';
  throw precondition(`no suitable node for volume ${request.names.join(', ')}: ${why}`);
}

type TransferScope = Pick<VolumeTransfer, 'volumes' | 'fromNodeId' | 'backup' | 'set'> & {
  readonly toNodeId?: string;
};

const namesOnNodes = (transfer: TransferScope): string[] =>
  transfer.volumes.flatMap(({ name, sourceName }) => (isRenaming(transfer) ? [name, sourceName] : name));

/** The active transfer that involves one of the volumes on one of the nodes. */
export function overlappingTransfer(
  transfers: readonly VolumeTransfer[],
  transfer: TransferScope,
): VolumeTransfer | undefined {
  const nodeIds = [transfer.fromNodeId, transfer.toNodeId].filter((id) => id !== undefined);
  const names = namesOnNodes(transfer);
  return transfers.find(
    (other) =>
      nodeIds.some((id) => id === other.fromNodeId || id === other.toNodeId) &&
      namesOnNodes(other).some((name) => names.includes(name)),
  );
}

/** @throws SwarmError `failed_precondition` while an active transfer involves the copy. */
export function assertNotInTransfer(
  index: VolumeIndex,
  { name, nodeId }: Pick<Volume, 'name' | 'nodeId'>,
): void {
  const volumes = [{ name, sourceName: name }];
  if (overlappingTransfer(index.activeTransfers(), { volumes, fromNodeId: nodeId }) !== undefined) {
    throw precondition(
      `volume ${name} is being moved or restored; wait for the transfer to finish, or cancel it`,
    );
  }
}

export function servicesOfTransfer(index: VolumeIndex, transfer: VolumeTransfer): string[] {
  const copies = [transfer.fromNodeId ?? '', transfer.toNodeId].flatMap((nodeId) =>
    transfer.volumes.flatMap(({ name }) => index.tx.get('volume', volumeIdOf(nodeId, name)) ?? []),
  );
  return [
    ...new Set(copies.flatMap((copy) => index.boundServices(copy)).map(({ spec }) => spec.name)),
  ].sort();
}

/** One message for each service whose constraints the transfer will change. */
export function repinWarnings(index: VolumeIndex, transfer: VolumeTransfer): string[] {
  const { tx } = index;
  const to = tx.get('node', transfer.toNodeId);
  const from = tx.get('volume', volumeIdOf(transfer.fromNodeId ?? '', transfer.volumes[0]?.name ?? ''));
  return servicesOfTransfer(index, transfer).flatMap((name) => {
    const spec = tx.byName('service', name)?.spec;
    return spec === undefined || from === undefined || to === undefined || repinned(spec, from, to) === spec
      ? []
      : [
          `the constraint of ${name} changes from ${from.nodeName} to ${nodeTitle(tx, to.id)}; change it in your Compose file too`,
        ];
  });
}

/** The lost or unusable copies that replicated services or jobs are bound to. */
export function lostCopies(index: VolumeIndex): Volume[] {
  return index.tx
    .list('volume')
    .filter(
      (copy) =>
        (isCopyLost(index.tx, copy) || problemOf(index, copy) !== undefined) &&
        boundSlots(index, [copy]).length > 0,
    )
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Returns a node's name, even if the node was removed. */
export function lastNodeName(tx: ReadTx, nodeId: string): string {
  return tx.get('node', nodeId) !== undefined
    ? nodeTitle(tx, nodeId)
    : (tx.find('volume', 'node', nodeId)[0]?.nodeName ?? nodeId);
}
