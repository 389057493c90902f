import type { Node } from '@skep/model';
import { hasAutomaticFailover } from '@skep/model/task-lease';
import { LEASE_MANAGERS_MIN } from '@skep/orchestrator';
import { faultTolerance, formatNames, nodeProblem, quorumLossReason } from '@skep/reasons';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { CLUSTER, nodeSubject, serviceSubject } from '../subjects.ts';
import { HOUR_MS, MINUTE_MS } from '../time.ts';
import { raftFindings } from './manager-reports.ts';

const MANAGERS_MAX = 7;

export function checkManagers(state: ClusterState): CheckResult {
  const managers = state.nodes.filter(({ manager }) => manager !== undefined);
  return {
    checked: managers.length,
    findings: [
      ...leaderFindings(state),
      // Without a leader, the stored reachability is outdated.
      ...(state.quorumLoss === undefined ? lostFindings(managers) : []),
      ...sizeFindings(managers.length),
      ...leaseFindings(managers.length, state),
      ...raftFindings(state),
    ],
  };
}

function leaderFindings({ nodes, isLeader, quorumLoss }: ClusterState): Finding[] {
  if (quorumLoss !== undefined) {
    const affects = nodes.map(nodeSubject).filter(({ name }) => quorumLoss.unreachable.includes(name));
    return [
      { subject: CLUSTER, affects, severity: 'error', reason: quorumLossReason(quorumLoss), alert: false },
    ];
  }
  const reason = { code: 'cluster.notLeader', params: {} };
  return isLeader ? [] : [{ subject: CLUSTER, severity: 'unknown', reason }];
}

function lostFindings(managers: readonly Node[]): Finding[] {
  const severity = faultTolerance(managers).tolerance === 0 ? 'error' : 'warning';
  return managers.flatMap((node) => {
    const reason = nodeProblem(node, managers);
    // A manager has a minute to reconnect, for example after an election.
    const alert = { holdMs: MINUTE_MS };
    return reason?.code === 'manager.lost'
      ? { key: `manager:${node.id}`, subject: nodeSubject(node), severity, reason, alert }
      : [];
  });
}

/** Raft needs a majority, so an even number tolerates no more failures than the odd number below it. */
function sizeFindings(count: number): Finding[] {
  if (count <= MANAGERS_MAX && (count === 0 || count % 2 === 1)) {
    return [];
  }
  const code = count === 2 ? 'manager.two' : count > MANAGERS_MAX ? 'manager.many' : 'manager.even';
  const reason = { code, params: { count: String(count), fewer: String(count - 1) } };
  return [{ subject: CLUSTER, severity: 'warning', reason, alert: { holdMs: HOUR_MS } }];
}

/** Without a quorum, no lease is renewed. */
function leaseFindings(count: number, { services }: ClusterState): Finding[] {
  const leased = services.map(({ service }) => service).filter(({ spec }) => hasAutomaticFailover(spec));
  if (count >= LEASE_MANAGERS_MIN || leased.length === 0) {
    return [];
  }
  const params = { count: String(count), services: formatNames(leased.map(({ spec }) => spec.name)) };
  const reason = { code: 'manager.tooFewForLeases', params };
  return [{ subject: CLUSTER, affects: leased.map(serviceSubject), severity: 'warning', reason }];
}
