import { SwarmError } from '@skep/kernel';
import { isNodeLocal, type Service, type Task } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { claimsOf, isGlobal } from '../../core/tasks/claims.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { byNewest, isActive, isAlive } from '../../core/tasks/slot.ts';
import { demandOf, type Demand } from '../../placement/scheduler/demand.ts';
import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { scheduleGroup, type GroupResult, type Placement } from '../../placement/scheduler/schedule.ts';
import { isBinding } from '../../storage/copies/locate.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { WAIT, nodeNames } from '../../storage/copies/wait-reasons.ts';
import { placeWithVolumes, type PlacedTask } from '../../storage/placing/place.ts';

interface Request {
  readonly service: Service;
  readonly task: Omit<PlacedTask, 'nodeId'>;
  /** The node that the user selected. */
  readonly nodeId: string | undefined;
}

/**
 * Selects the node of a one-off task, preferably that of its slot's own task. Volume failover never applies. A volume
 * that does not exist yet is bound to the slot, so that the service finds the data later.
 * @throws SwarmError `failed_precondition` with the reason why no node fits.
 */
export function placeOneOff(tx: WriteTx, request: Request, index = new VolumeIndex(tx)): Placement {
  const { service, task, nodeId } = request;
  const context = { index, nodes: NodeSet.fromTotals(tx), service, nowMs: tx.nowMs, canFailOver: false };
  const claims = claimsOf(service, task);
  const missing = claims.find((claim) => claim.isExternal && !claim.isPerNode && !hasCopy(index, claim.name));
  if (missing !== undefined) {
    throw noNode(request, WAIT.missing(missing.name).text);
  }
  const attempt = (candidate: string | undefined): GroupResult => {
    const demand = demandFor(tx, request, candidate);
    if (claims.length === 0) {
      return scheduleGroup(context.nodes, demand, [task.id], tx.nowMs);
    }
    const isPinned = isGlobal(service) && candidate !== undefined;
    return placeWithVolumes({ ...context, demand }, isPinned ? { ...task, nodeId: candidate } : task);
  };
  let reason = 'no suitable node';
  for (const candidate of candidatesOf(index, request)) {
    const { placed, explanation } = attempt(candidate);
    const [placement] = placed;
    if (placement !== undefined) {
      index.write(tx);
      return placement;
    }
    const where = candidate === undefined || candidate === nodeId ? '' : `on ${nodeTitle(tx, candidate)}: `;
    reason = `${where}${explanation?.text ?? reason}`;
  }
  throw noNode(request, reason);
}

const hasCopy = (index: VolumeIndex, name: string): boolean => index.copies(name).length > 0;

function demandFor(tx: WriteTx, { service, task }: Request, nodeId: string | undefined): Demand {
  return {
    ...demandOf(tx, service, task),
    serviceId: task.id,
    hostPorts: [],
    hostAddresses: [],
    maxReplicasPerNode: 0,

    ...(nodeId === undefined ? {} : { among: (id: string) => id === nodeId }),
  };
}

/** Returns the nodes to try, in order. Undefined lets the scheduler choose. */
function candidatesOf(index: VolumeIndex, request: Request): (string | undefined)[] {
  const { service, task, nodeId } = request;
  const holders = nodesWithData(index, request);
  if (nodeId !== undefined) {
    return [nodeId];
  }
  const tasks = index.tx.tasksBySlot(service.id, task.slot).sort(byNewest);
  const live = nodesOf(tasks.filter((each) => isActive(each) && isAlive(each)));
  if (isGlobal(service)) {
    const all = index.tx.list('node').map(({ id }) => id);
    const nodeIds = holders ?? all.sort();
    return [...new Set([...live.filter((id) => nodeIds.includes(id)), ...nodeIds])];
  }
  // Skep does not track the content of other host paths, so only the slot's last node is known to have it.
  const hasHostData = task.spec.container.mounts?.some(({ type, readOnly }) => type === 'bind' && !readOnly);
  const [last] = [...live, ...nodesOf(tasks.filter(({ startedAtMs }) => startedAtMs !== undefined))];
  return hasHostData === true && holders === undefined && last !== undefined ? [last] : [...live, undefined];
}

const nodesOf = (tasks: readonly Task[]): string[] => tasks.flatMap(({ nodeId }) => nodeId ?? []);

/**
 * Returns the nodes that have a copy of each existing local volume of the task. Undefined if it has no such volume.
 * @throws SwarmError if the selected node is not among them.
 */
function nodesWithData(index: VolumeIndex, request: Request): string[] | undefined {
  const { service, task, nodeId } = request;
  let holders: string[] | undefined;
  for (const claim of claimsOf(service, task).filter(isNodeLocal)) {
    const copies = index
      .copiesFor(service, task, claim)
      .filter((copy) => copy.stale === undefined && isBinding(claim, copy));
    const nodeIds = copies.map((copy) => copy.nodeId);
    const [first] = copies;
    if (first !== undefined && nodeId !== undefined && !nodeIds.includes(nodeId)) {
      const node = nodeTitle(index.tx, nodeId);
      const remedy = 'select that node, or none';
      throw noNode(request, `volume ${first.name} is on ${nodeNames(copies)}, not on ${node}; ${remedy}`);
    }
    if (first !== undefined) {
      holders = (holders ?? nodeIds).filter((id) => nodeIds.includes(id));
    }
  }
  return holders;
}

function noNode({ service }: Request, reason: string): SwarmError {
  return new SwarmError('failed_precondition', `cannot run a task of ${service.spec.name}: ${reason}`);
}
