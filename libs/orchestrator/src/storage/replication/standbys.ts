// Chooses the standbys of a set. A standby is removed only when better ones are current.
import { defined } from '@skep/kernel';
import type { Node, Service, Standby, VolumeSet } from '@skep/model';
import { attributeOf, constraintSubject } from '@skep/model/constraint';
import { isRetiredSet } from '@skep/model/standby';
import type { WriteTx } from '@skep/store';

import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isNodeReachable } from '../../core/tasks/slot.ts';
import { meetsConstraints } from '../copies/locate.ts';
import { repinned } from '../copies/transfer-plan.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import {
  copiesOfSet,
  hasAllVolumes,
  isPrimaryHealthy,
  reportOf,
  servicesOfSet,
  transferOfSet,
  type SetReports,
} from './sets.ts';

/** How long a standby may be unreachable or fail before another node gets a full copy. A reboot takes less. */
export const STANDBY_GRACE_MS = 300_000;
/** The same for a standby that has no data to lose. */
const FIRST_SYNC_GRACE_MS = 30_000;
/** Limits the failed standbys that are kept while their replacements are tried. */
const EXTRA_STANDBYS_MAX = 3;
const DEFAULT_ZONE = 'node.labels.zone';

export interface StandbyContext {
  readonly tx: WriteTx;
  readonly index: VolumeIndex;
  readonly reports: SetReports;
}

/** Returns the standbys that the set should have now, with their states. */
export function planStandbys(context: StandbyContext, set: VolumeSet): Standby[] {
  const { tx, index } = context;
  const known = [...set.standbys, ...unlistedStandbys(context, set)].flatMap(
    (standby) => observeStandby(context, set, standby) ?? [],
  );
  if (isRetiredSet(set)) {
    return known.map((standby) => enter(tx, standby, 'removing'));
  }
  // Without a healthy primary, any standby may have the best copy of the data.
  if (!isPrimaryHealthy(index, set)) {
    return known;
  }
  const transfer = transferOfSet(index, set);
  const targetId = transfer?.set?.kind === 'switchover' ? transfer.toNodeId : undefined;
  const best = bestNodeIds(context, set, known);
  const active = known.filter(({ state }) => state !== 'removing');
  const added = best
    .filter((nodeId) => !known.some((each) => each.nodeId === nodeId))
    .slice(0, Math.max(0, set.standbysWanted + EXTRA_STANDBYS_MAX - active.length))
    .map((nodeId) => newStandby(tx, nodeId));
  const isComplete =
    best.length === set.standbysWanted &&
    best.every((nodeId) => active.some((each) => each.nodeId === nodeId && each.state === 'current'));
  const isSurplus = ({ nodeId }: Standby): boolean =>
    isComplete && !best.includes(nodeId) && nodeId !== targetId;
  return [
    ...known.map((standby) => (isSurplus(standby) ? enter(tx, standby, 'removing') : standby)),
    ...added,
  ];
}

export const newStandby = (tx: WriteTx, nodeId: string): Standby => ({
  nodeId,
  state: 'syncing',
  sinceMs: Math.floor(tx.nowMs),
});

function enter(tx: WriteTx, standby: Standby, state: Standby['state'], error?: string): Standby {
  const isSame = standby.state === state && (standby.error === undefined) === (error === undefined);
  return defined({ ...standby, state, error, sinceMs: isSame ? standby.sinceMs : Math.floor(tx.nowMs) });
}

/** The nodes that are standbys, although the record has forgotten them or their host has a new node ID. */
function unlistedStandbys({ tx, reports }: StandbyContext, set: VolumeSet): Standby[] {
  return [...reports.keys()]
    .filter((nodeId) => reportOf(reports, set, nodeId)?.role === 'standby')
    .filter((nodeId) => !set.standbys.some((each) => each.nodeId === nodeId))
    .sort()
    .map((nodeId) => newStandby(tx, nodeId));
}

/** Applies the report of a standby. Returns undefined if it is no longer one. */
function observeStandby(
  { tx, reports }: StandbyContext,
  set: VolumeSet,
  standby: Standby,
): Standby | undefined {
  const { nodeId } = standby;
  const node = tx.get('node', nodeId);
  const report = reportOf(reports, set, nodeId);
  if (node === undefined || nodeId === set.primaryId) {
    return undefined;
  }
  if (standby.state === 'removing') {
    return reports.has(nodeId) && report === undefined ? undefined : standby;
  }
  if (!isNodeReachable(node)) {
    return enter(tx, standby, 'unreachable');
  }
  if (!reports.has(nodeId)) {
    return standby;
  }
  const { snapshot, lagMs = Infinity, error } = report ?? {};
  if (!hasAllVolumes(set, snapshot)) {
    return enter(tx, standby, 'syncing', error);
  }
  return enter(tx, standby, lagMs > set.maxLagMs ? 'lagging' : 'current', error);
}

function hasFailed(tx: WriteTx, { state, error, sinceMs }: Standby): boolean {
  const graceMs = state === 'syncing' ? FIRST_SYNC_GRACE_MS : STANDBY_GRACE_MS;
  return (state === 'unreachable' || error !== undefined) && tx.nowMs - sinceMs > graceMs;
}

/** Prefers zones without a copy, then nodes that have a copy, then nodes with few standbys. */
function bestNodeIds(context: StandbyContext, set: VolumeSet, known: readonly Standby[]): string[] {
  const { tx, index } = context;
  const services = servicesOfSet(index, set);
  const standbyOn = ({ id }: Node): Standby | undefined => known.find(({ nodeId }) => nodeId === id);
  const zoneOf = zoneReader(services);
  const zones = new Set([zoneOf(tx.get('node', set.primaryId ?? ''))]);
  const load = Map.groupBy(
    tx.list('volumeSet').flatMap(({ standbys }) => standbys),
    ({ nodeId }) => nodeId,
  );
  const costOf = (node: Node): number[] => {
    const standby = standbyOn(node);
    const hasFlaw = standby?.state !== 'current' || standby.error !== undefined;
    const flags = [zones.has(zoneOf(node)), standby === undefined, hasFlaw].map(Number);
    // Other sets must not change the order of existing standbys.
    return [...flags, standby === undefined ? (load.get(node.id)?.length ?? 0) : known.indexOf(standby)];
  };
  const candidates = tx
    .list('node')
    .filter((node) => node.id !== set.primaryId && isEligible(tx, set, node, standbyOn(node)))
    .filter((node) => services.every((service) => canRunOn(tx, set, service, node)));
  const best: string[] = [];
  while (best.length < set.standbysWanted) {
    const [next] = candidates
      .filter(({ id }) => !best.includes(id))
      .map((node) => ({ node, cost: costOf(node) }))
      .sort((a, b) => compareCosts(a.cost, b.cost) || (a.node.id < b.node.id ? -1 : 1));
    if (next === undefined) {
      break;
    }
    best.push(next.node.id);
    zones.add(zoneOf(next.node));
  }
  return best;
}

const compareCosts = (a: readonly number[], b: readonly number[]): number =>
  a.map((value, at) => value - (b[at] ?? 0)).find((difference) => difference !== 0) ?? 0;

/** The zone is the first attribute that a service spreads over. */
function zoneReader(services: readonly Service[]): (node: Node | undefined) => string {
  const [key = DEFAULT_ZONE] = services.flatMap(
    ({ spec }) => spec.task.placement?.preferences?.[0]?.spread ?? [],
  );
  return (node) => (node === undefined ? '' : attributeOf(key, constraintSubject(node)));
}

function isEligible(tx: WriteTx, set: VolumeSet, node: Node, standby: Standby | undefined): boolean {
  if (standby !== undefined) {
    return standby.state !== 'removing' && node.spec.availability !== 'drain' && !hasFailed(tx, standby);
  }
  return (
    node.status.state === 'ready' &&
    node.spec.availability === 'active' &&
    // A promotion would have to overwrite these.
    copiesOfSet(tx, set, node.id).every(({ observed }) => observed?.hasData === false && !observed.missing)
  );
}

/** A constraint that names the primary follows the data, as in a move. */
function canRunOn(tx: WriteTx, { primaryId = '' }: VolumeSet, service: Service, node: Node): boolean {
  const spec = repinned(service.spec, { nodeId: primaryId, nodeName: nodeTitle(tx, primaryId) }, node);
  return meetsConstraints(tx, { ...service, spec }, node.id);
}
