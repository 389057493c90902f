import { defined, isDeepEqual } from '@skep/kernel';
import type { VolumeSet, VolumeSetProblem } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { VolumeIndex } from '../copies/volume-index.ts';
import { convert } from './conversion.ts';
import { failOver, leaveDrainedNode, type PromotionContext } from './promotion.ts';
import { adoptReportedSets, createWantedSets, followVolumes, isWanted, wantsSet } from './set-members.ts';
import {
  activeStandbys,
  copiesOfSet,
  isMember,
  isPrimaryHealthy,
  isPrimaryReachable,
  nextRevision,
  reportOf,
  transferOfSet,
} from './sets.ts';
import { planStandbys } from './standbys.ts';

/** The share of free space below which a set is nearly full, and above which it no longer is. */
const FULL_SHARES = { from: 0.1, until: 0.15 };

export type SetFacts = Omit<PromotionContext, 'tx' | 'index'>;

export const usesVolumeSets = (tx: ReadTx): boolean =>
  tx.count('volumeSet') > 0 || tx.find('service', 'usesVolumeSets').some(wantsSet);

/** One pass over all volume sets. It writes nothing while they are healthy, however much data they replicate. */
export function planSets(tx: WriteTx, facts: SetFacts): void {
  const index = new VolumeIndex(tx);
  createWantedSets(tx, index, facts.newId);
  adoptReportedSets(tx, facts.reports);
  for (const set of tx.list('volumeSet')) {
    planSet({ ...facts, tx, index }, set);
  }
}

function planSet(context: PromotionContext, stored: VolumeSet): void {
  const { tx, index, reports } = context;
  const transfer = transferOfSet(index, stored);
  // The promotion is bound to one revision.
  if (transfer?.phase === 'switching') {
    return;
  }
  const followed = transfer === undefined ? followVolumes(index, stored) : stored;
  const set = { ...followed, standbys: planStandbys(context, followed) };
  if (transfer === undefined && isFinished(context, set, stored)) {
    tx.remove('volumeSet', set.id);
    return;
  }
  const isOutdated = transfer === undefined && holdIfOutdated(context, set);
  const problems = [
    transfer === undefined && !isOutdated ? startTransfer(context, set) : undefined,
    ...conditionsOf(context, set),
  ].filter((problem) => problem !== undefined);
  const seen = [...reports.keys()].map((nodeId) => reportOf(reports, set, nodeId)?.revision ?? 0);
  const isRevised = !isDeepEqual(rolesOf(set), rolesOf(stored)) || seen.some((each) => each > set.revision);
  const planned = defined<VolumeSet>({
    ...set,
    revision: isRevised ? nextRevision(tx, set.revision, ...seen) : set.revision,
    problems: problems.length === 0 ? undefined : problems,
  });
  if (!isDeepEqual(planned, stored)) {
    tx.update('volumeSet', planned);
  }
}

const rolesOf = (set: VolumeSet): unknown => [
  [set.primaryId ?? '', set.term, set.sizeBytes ?? 0],
  activeStandbys(set).map(({ nodeId }) => nodeId),
];

/** Whether all nodes have finished their work on a set that no service requests. Its volumes stay where they are. */
function isFinished({ tx, reports }: PromotionContext, set: VolumeSet, stored: VolumeSet): boolean {
  const hasMembers = copiesOfSet(tx, set).some((copy) => isMember(set, copy));
  const isConfirmed =
    isDeepEqual(rolesOf(set), rolesOf(stored)) &&
    reportOf(reports, set, set.primaryId)?.revision === set.revision;
  return !isWanted(set) && set.standbys.length === 0 && (!hasMembers || isConfirmed);
}

/** Holds the tasks of a primary that has missed a failover, of which a restored cluster state knows nothing. */
function holdIfOutdated({ tx, index, reports }: PromotionContext, set: VolumeSet): boolean {
  const isAhead = ({ nodeId }: { readonly nodeId: string }): boolean =>
    (reportOf(reports, set, nodeId)?.snapshot?.term ?? 0) > set.term;
  const isOutdated = isPrimaryHealthy(index, set) && activeStandbys(set).some(isAhead);
  for (const { id } of isOutdated ? copiesOfSet(tx, set) : []) {
    tx.patch('volume', id, { outdatedBy: {} });
  }
  return isOutdated;
}

function startTransfer(context: PromotionContext, set: VolumeSet): VolumeSetProblem | undefined {
  const { tx, index, newId } = context;
  if (set.primaryId === undefined) {
    return set.standbysWanted > 0 ? { code: 'noPrimary' } : undefined;
  }
  if (!isPrimaryReachable(tx, set)) {
    return failOver(context, set);
  }
  const isConverted = copiesOfSet(tx, set).every((copy) => isMember(set, copy));
  return isConverted ? leaveDrainedNode(context, set) : convert(tx, index, set, newId);
}

/** The problems of a healthy primary. They stay as they are until it has reported to this leader. */
function conditionsOf({ index, reports }: PromotionContext, set: VolumeSet): VolumeSetProblem[] {
  const earlier = (set.problems ?? []).filter(
    ({ code }) => code === 'primaryFailed' || code === 'nearlyFull',
  );
  if (!isPrimaryReachable(index.tx, set)) {
    return [];
  }
  const isShort = isPrimaryHealthy(index, set) && activeStandbys(set).length < set.standbysWanted;
  const shortage: VolumeSetProblem[] = isShort ? [{ code: 'noStandbyNode' }] : [];
  if (!reports.has(set.primaryId ?? '')) {
    return [...shortage, ...earlier];
  }
  const { error, usedBytes = 0, freeBytes = Infinity } = reportOf(reports, set, set.primaryId) ?? {};
  const share = earlier.some(({ code }) => code === 'nearlyFull') ? FULL_SHARES.until : FULL_SHARES.from;
  return [
    ...shortage,
    ...(error === undefined ? [] : [{ code: 'primaryFailed', detail: error } as const]),
    ...(freeBytes < share * (usedBytes + freeBytes) ? [{ code: 'nearlyFull' } as const] : []),
  ];
}
