import {
  isDataDirectory,
  isNodeLocal,
  type Service,
  type Subject,
  type Volume,
  type VolumeSet,
} from '@skep/model';
import {
  VolumeIndex,
  explainProblem,
  isCopyLost,
  isFailoverEnabled,
  newestBackupsOf,
  problemOf,
  recordedBackups,
  setOf,
} from '@skep/orchestrator';
import { formatNames, isPromotable, stackOf } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';
import { DAY_MS, HOUR_MS } from '../time.ts';
import { clusterHint } from './cluster-hint.ts';

/** After a restore of the cluster state, the node with the current copy may need this long to reconnect. */
const SUCCESSOR_HOLD_MS = 60_000;

/** New data has this long to get into a daily backup. */
const UNSAVED_GRACE_MS = DAY_MS + HOUR_MS;

interface Copy extends Volume {
  /** The services that are bound to it. */
  readonly services: readonly Service[];
  readonly problem: ReturnType<typeof problemOf>;
  readonly isLost: boolean;
  /** The set of which it is the primary. */
  readonly set: VolumeSet | undefined;
}

const isBound = ({ services, stale }: Copy): boolean => services.length > 0 && stale === undefined;

const isReplicated = ({ set }: Copy): boolean => (set?.standbysWanted ?? 0) > 0;

const hasStandby = ({ set }: Copy): boolean => set?.standbys.some(isPromotable) === true;

/** Until a directory has a lineage, its last report can predate its first use. */
const mayHaveData = ({ name, observed, users = [] }: Copy): boolean =>
  observed?.hasData !== false ||
  (observed.lineage === undefined && isDataDirectory(name) && users.length > 0);

const hasBackup = (index: VolumeIndex, copy: Copy): boolean =>
  newestBackupsOf(index, copy, recordedBackups(index.tx, copy.name)).length > 0;

/** The cluster's backups omit the volumes of previews. */
const isOfPreview = (tx: ReadTx, name: string): boolean =>
  tx.get('preview', name.slice(0, name.indexOf('_'))) !== undefined;

function subjectOf({ id, name, services }: Copy): Subject {
  return { kind: 'volume', id, name, stack: stackOf(services[0]?.spec.labels) };
}

/** Reports what puts the data on the nodes' disks at risk. */
export function checkVolumes({ tx, nowMs }: Pick<ClusterState, 'tx' | 'nowMs'>): CheckResult {
  const index = new VolumeIndex(tx);
  const copies = tx
    .list('volume')
    .filter(({ nodeId, observed }) => nodeId !== '' && (observed === undefined || isNodeLocal(observed)))
    .map((copy): Copy => ({
      ...copy,
      services: index.boundServices(copy),
      problem: problemOf(index, copy),
      isLost: isCopyLost(tx, copy),
      set: setOf(tx, copy),
    }));
  const bound = copies.filter(isBound);
  const groups = [...Map.groupBy(copies, ({ name }) => name).values()];
  const findings = [
    ...copies.flatMap(heldCopy),
    // The check of the replication reports the others.
    ...bound.filter((copy) => copy.isLost && !hasStandby(copy)).map((copy) => unavailableCopy(index, copy)),
    ...groups.flatMap(duplicateCopies),
    ...groups.flatMap(staleCopies),
    ...unprotectedData(
      index,
      bound.filter(({ isLost }) => !isLost),
      nowMs,
    ),
  ];
  return { checked: bound.length, findings };
}

function heldCopy(copy: Copy): Finding[] {
  const { id, problem, services } = copy;
  if (problem === undefined) {
    return [];
  }
  const { code, params = {} } = explainProblem(copy, problem).reason;
  const holdMs = problem === 'empty' || problem === 'absent' ? 0 : SUCCESSOR_HOLD_MS;
  return [
    {
      subject: subjectOf(copy),
      affects: services.map(serviceSubject),
      severity: services.length > 0 || problem === 'diverged' ? 'error' : 'info',
      reason: { code, params },
      key: `copy:${id}`,
      alert: services.length > 0 && { holdMs },
    },
  ];
}

/** The alerts of the node and of the services already report it. */
function unavailableCopy(index: VolumeIndex, copy: Copy): Finding {
  const code = hasBackup(index, copy) ? 'volume.unavailable' : 'volume.unavailableNoBackup';
  const services = formatNames(copy.services.map(({ spec }) => spec.name));
  return {
    subject: subjectOf(copy),
    affects: copy.services.map(serviceSubject),
    severity: 'error',
    reason: { code, params: { volume: copy.name, node: copy.nodeName, services } },
    alert: false,
  };
}

/** Several copies of one name are expected when each belongs to one replica, or to a global service. */
function duplicateCopies(group: readonly Copy[]): Finding[] {
  const current = group.filter((copy) => (copy.problem ?? copy.stale) === undefined && mayHaveData(copy));
  const slots = current
    .flatMap(({ users = [] }) => users)
    .flatMap(({ service, slot }) => (slot > 0 ? `${service}.${String(slot)}` : []));
  const isExplained =
    current.every(({ users = [] }) => users.length > 0) && new Set(slots).size === slots.length;
  const [first] = current;
  if (first === undefined || current.length === 1 || isExplained) {
    return [];
  }
  const params = { volume: first.name, nodes: formatNames(current.map(({ nodeName }) => nodeName).sort()) };
  return [{ subject: subjectOf(first), severity: 'info', reason: { code: 'volume.duplicate', params } }];
}

/** Suggests no removal while the current data is at risk, because a stale copy may be the best one that is left. */
function staleCopies(group: readonly Copy[]): Finding[] {
  const isAtRisk = group.some((copy) => copy.problem !== undefined || (isBound(copy) && copy.isLost));
  // A former primary removes its copy when it becomes a standby.
  const standbyIds = group.flatMap(({ set }) => set?.standbys ?? []).map(({ nodeId }) => nodeId);
  return group
    .filter(({ nodeId, observed }) => observed?.setId === undefined || !standbyIds.includes(nodeId))
    .filter((copy) => !isAtRisk && copy.stale !== undefined && mayHaveData(copy) && !copy.isLost)
    .map((copy) => ({
      subject: subjectOf(copy),
      severity: 'info',
      reason: {
        code: isDataDirectory(copy.name) ? 'volume.staleDirectory' : 'volume.staleCopy',
        params: { volume: copy.name, node: copy.nodeName, cause: copy.stale?.reason },
        sinceMs: copy.stale?.sinceMs,
      },
    }));
}

function unprotectedData(index: VolumeIndex, bound: readonly Copy[], nowMs: number): Finding[] {
  // A global service has a copy on each node, so it never fails over.
  const movable = (isFailoverEnabled(index.tx) ? bound : [])
    .filter((copy) => !isReplicated(copy))
    .flatMap(({ services }) => services)
    .filter(({ spec }) => !spec.mode.type.startsWith('global'));
  const unsaved = bound.filter((copy) => !hasBackup(index, copy) && !isOfPreview(index.tx, copy.name));
  const hint = (code: string, subjects: readonly Subject[]): Finding[] => {
    const names = formatNames([...new Set(subjects.map(({ name }) => name))].sort());
    return names === '' ? [] : [{ ...clusterHint(code, { names }), affects: subjects }];
  };
  const isOverdue = (copy: Copy): boolean =>
    mayHaveData(copy) && copy.observed?.storage !== 'device' && nowMs - copy.createdAtMs > UNSAVED_GRACE_MS;
  const report = (code: string, copies: readonly Copy[]): Finding[] =>
    hint(code, copies.map(subjectOf)).map((finding) =>
      copies.some(isOverdue) ? { ...finding, severity: 'warning', alert: { holdMs: 0 } } : finding,
    );
  return [
    ...hint('volume.failoverEnabled', [...new Set(movable)].map(serviceSubject)),
    ...report(
      'volume.noBackup',
      unsaved.filter((copy) => !isReplicated(copy)),
    ),
    ...report('volume.noBackupReplicated', unsaved.filter(isReplicated)),
  ];
}
