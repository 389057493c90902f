import { formatDurationMs } from '@skep/kernel';
import {
  isNodeLocal,
  volumeIdOf,
  type FindingSeverity,
  type Service,
  type Standby,
  type Subject,
  type Volume,
  type VolumeSet,
  type VolumeSetProblem,
} from '@skep/model';
import { isRetiredSet } from '@skep/model/standby';
import { hasAutomaticFailover } from '@skep/model/task-lease';
import {
  VolumeIndex,
  activeStandbys,
  isFailoverEnabled,
  isNodeReachable,
  lastNodeName,
  servicesOfSet,
  setOf,
  transferOfSet,
} from '@skep/orchestrator';
import { formatNames, formatStateTime, isPromotable, stackOf, type Reason } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';
import { DAY_MS } from '../time.ts';

/** How long a first sync may run without an error before it is a warning. */
const FIRST_SYNC_GRACE_MS = 3_600_000;

type SetFinding = Omit<Finding, 'subject' | 'affects'>;

const SEVERITIES: Readonly<Record<VolumeSetProblem['code'], FindingSeverity>> = {
  noStandbyNode: 'warning',
  notConverted: 'warning',
  nearlyFull: 'warning',
  primaryFailed: 'error',
  noPrimary: 'error',
  noStandbyState: 'error',
  failoverManual: 'error',
  failoverLag: 'error',
  promotionFailed: 'error',
};

/** Reports the volumes that would not survive the loss of their node, and the effects of failovers. */
export function checkReplication({ tx, nowMs }: Pick<ClusterState, 'tx' | 'nowMs'>): CheckResult {
  const index = new VolumeIndex(tx);
  const sets = tx.list('volumeSet').filter((set) => !isRetiredSet(set));
  const findings = sets.flatMap((set): Finding[] => {
    const services = servicesOfSet(index, set);
    const stack = stackOf(services[0]?.spec.labels);
    const subjectOf = (name: string): Subject => ({
      kind: 'volume',
      id: volumeIdOf(set.primaryId ?? '', name),
      name,
      stack,
    });
    const [first = set.id, ...others] = set.volumes;
    const subjects = {
      subject: subjectOf(first),
      affects: [...services.map(serviceSubject), ...others.map(subjectOf)],
    };
    const isReachable = isNodeReachable(tx.get('node', set.primaryId ?? ''));
    return [
      ...(set.problems ?? []).map((problem) => problemFinding(tx, set, problem)),
      // Without the primary, every standby falls behind.
      ...(isReachable ? standbyFindings(tx, set, nowMs) : lostPrimary(index, set, services)),
      ...recentFailover(set, nowMs),
    ].map((finding) => ({ ...finding, ...subjects }));
  });
  return {
    checked: sets.length,
    findings: [...findings, ...blockedFailovers(index), ...tx.list('volume').flatMap(divergedVolume)],
  };
}

/** A host path or an anonymous volume binds its slot only after the deploy, whose plan could not warn about it. */
function blockedFailovers(index: VolumeIndex): Finding[] {
  const { tx } = index;
  const services = isFailoverEnabled(tx)
    ? []
    : tx.list('service').filter(({ spec }) => hasAutomaticFailover(spec));
  return services.flatMap((service): Finding[] => {
    const self = service.spec.name;
    const copy = tx
      .find('volume', 'user', self)
      .filter(({ stale, observed }) => stale === undefined && observed !== undefined && isNodeLocal(observed))
      .find(
        (each) => (setOf(tx, each)?.standbysWanted ?? 0) === 0 && index.boundServices(each).includes(service),
      );
    if (copy === undefined) {
      return [];
    }
    const params = { self, volume: copy.name, node: copy.nodeName };
    return [
      {
        subject: serviceSubject(service),
        severity: 'warning',
        reason: { code: 'replication.failoverBlocked', params },
      },
    ];
  });
}

/** Commands take one volume, which identifies its set. */
function paramsOf(tx: ReadTx, { volumes, primaryId, maxLagMs }: VolumeSet): Reason['params'] {
  const node = primaryId === undefined ? undefined : lastNodeName(tx, primaryId);
  return { volume: volumes[0], node, maxLag: formatDurationMs(maxLagMs) };
}

const nodeNames = (tx: ReadTx, standbys: readonly Standby[]): string =>
  formatNames(standbys.map(({ nodeId }) => lastNodeName(tx, nodeId)));

export function setProblemReason(tx: ReadTx, set: VolumeSet, problem: VolumeSetProblem): Reason {
  const { code, detail, stateAtMs } = problem;
  return {
    code: `replication.${code}`,
    params: {
      ...paramsOf(tx, set),
      why: detail,
      stateAt: stateAtMs === undefined ? undefined : formatStateTime(stateAtMs),
      count: String(activeStandbys(set).length),
      wanted: String(set.standbysWanted),
    },
  };
}

function problemFinding(tx: ReadTx, set: VolumeSet, problem: VolumeSetProblem): SetFinding {
  const waitsForUser = problem.code === 'failoverManual' || problem.code === 'failoverLag';
  return {
    severity: SEVERITIES[problem.code],
    reason: setProblemReason(tx, set, problem),
    alert: waitsForUser ? { holdMs: 0 } : undefined,
  };
}

/** Covers the time until the leader has promoted a standby or recorded a problem. The node has its own alert. */
function lostPrimary(index: VolumeIndex, set: VolumeSet, services: readonly Service[]): SetFinding[] {
  const standbys = set.standbys.filter(isPromotable);
  if (set.problems !== undefined || standbys.length === 0 || services.length === 0) {
    return [];
  }
  const isFailingOver =
    transferOfSet(index, set)?.set?.kind === 'failover' ||
    services.every(({ spec }) => hasAutomaticFailover(spec));
  const code = isFailingOver ? 'replication.failingOver' : 'replication.primaryLost';
  const params = { ...paramsOf(index.tx, set), standby: nodeNames(index.tx, standbys) };
  return [{ severity: isFailingOver ? 'warning' : 'error', reason: { code, params }, alert: false }];
}

function standbyFindings(tx: ReadTx, set: VolumeSet, nowMs: number): SetFinding[] {
  const params = paramsOf(tx, set);
  const standbys = activeStandbys(set);
  const isProtected = set.standbysWanted === 0 || standbys.some(({ state }) => state === 'current');
  const unprotected = { code: 'replication.unprotected', params };
  const faults = [...Map.groupBy(standbys, faultOf)].flatMap(([code, group]): SetFinding | [] => {
    const [first] = group;
    if (code === undefined || first === undefined) {
      return [];
    }
    const own = { ...params, standby: nodeNames(tx, group), why: first.error };
    return {
      severity: 'warning',
      reason: { code, params: own, sinceMs: first.sinceMs, notes: isProtected ? [] : [unprotected] },
      alert: first.state === 'unreachable' && isProtected ? false : undefined,
    };
  });
  const isExplained = faults.length > 0 || set.problems?.some(({ code }) => code !== 'nearlyFull') === true;
  if (isProtected || isExplained) {
    return faults;
  }
  const sinceMs = Math.max(set.createdAtMs, ...standbys.map((standby) => standby.sinceMs));
  return nowMs - sinceMs < FIRST_SYNC_GRACE_MS
    ? [{ severity: 'info', reason: { code: 'replication.firstSync', params, sinceMs } }]
    : [{ severity: 'warning', reason: { ...unprotected, sinceMs } }];
}

function faultOf({ state, error }: Standby): string | undefined {
  if (error !== undefined) {
    return 'replication.standbyFailed';
  }
  return state === 'lagging' || state === 'unreachable' ? `replication.${state}` : undefined;
}

/** The event of the failover was sent as a notification. */
function recentFailover({ volumes, lastFailover }: VolumeSet, nowMs: number): SetFinding[] {
  if (lastFailover === undefined || nowMs - lastFailover.atMs > DAY_MS) {
    return [];
  }
  const { atMs, stateAtMs, fromNode: from, toNode: node } = lastFailover;
  const params = { volume: volumes[0], from, node, stateAt: formatStateTime(stateAtMs) };
  return [{ severity: 'info', reason: { code: 'volume.promoted', params, sinceMs: atMs } }];
}

function divergedVolume({ id, name, nodeName, observed, createdAtMs }: Volume): Finding[] {
  const origin = observed?.divergedFrom;
  if (origin === undefined) {
    return [];
  }
  const params = { volume: name, node: nodeName, origin };
  const reason = { code: 'replication.diverged', params, sinceMs: createdAtMs };
  return [{ subject: { kind: 'volume', id, name }, severity: 'info', reason }];
}
