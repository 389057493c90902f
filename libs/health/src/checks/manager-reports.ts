import type { FindingSeverity, ManagerReport } from '@skep/model';
import type { Reason } from '@skep/reasons';

import type { CheckResult, ClusterState } from '../check.ts';
import { openAlertKeys, type Finding } from '../finding.ts';
import { nodeSubject } from '../subjects.ts';

/** A pass can fail during an election. */
const CONTROLLER_GRACE_MS = 30_000;

type Problem = Partial<Reason> & { readonly code: string; readonly severity: FindingSeverity };

/** Applies a check to the report of each reachable manager. The report is undefined if there is none. */
function checkReports(
  { tx, nodes, managers = [] }: ClusterState,
  check: (report: ManagerReport | undefined) => Problem | undefined,
): CheckResult {
  const reachable = nodes.filter(({ manager }) => manager && manager.reachability !== 'unreachable');
  const findings = reachable.flatMap((node): Finding | [] => {
    const problem = check(managers.find(({ nodeId }) => nodeId === node.id));
    if (problem === undefined) {
      return [];
    }
    const { severity, params, ...reason } = problem;
    const subject = nodeSubject(node);
    return { subject, severity, reason: { ...reason, params: { ...params, node: subject.name } } };
  });
  const silent = nodes.filter(({ id, manager }) => manager && !managers.some(({ nodeId }) => nodeId === id));
  const unknown = [...silent, ...nodes.filter(({ manager }) => manager?.reachability === 'unreachable')];
  const unsettled = openAlertKeys(tx).filter((key) =>
    unknown.some(({ id }) => key.startsWith(`node:${id}:`) && /:(manager|history)\./.test(key)),
  );
  return { checked: managers.length, findings, unsettled, isIncomplete: unknown.length > 0 };
}

export function raftFindings(state: ClusterState): readonly Finding[] {
  return checkReports(state, (report) => {
    if (report === undefined) {
      return state.isLeader ? { code: 'manager.unchecked', severity: 'unknown' } : undefined;
    }
    if (report.isLeftBehind) {
      return { code: 'manager.leftBehind', severity: 'error' };
    }
    if (report.disk === 'full') {
      return { code: 'manager.diskFull', severity: 'error' };
    }
    return report.disk === 'slow' ? { code: 'manager.diskSlow', severity: 'warning' } : undefined;
  }).findings;
}

export function checkHistory(state: ClusterState): CheckResult {
  return checkReports(state, (report) => {
    const { state: status = 'ok', reason = status } = report?.database ?? {};
    if (status === 'off') {
      return { code: 'history.off', severity: 'info' };
    }
    return status === 'ok' ? undefined : { code: 'history.down', severity: 'warning', params: { reason } };
  });
}

/** Covers every controller, including the failures that the check of its feature does not anticipate. */
export function checkControllers(state: ClusterState): CheckResult {
  if (!state.isLeader) {
    // Much work fails while the leader is missing.
    return { checked: 0, findings: [], isIncomplete: true };
  }
  return checkReports(state, (report) => {
    const failing = (report?.controllers ?? []).filter(
      ({ name, sinceMs }) =>
        state.nowMs - sinceMs >= CONTROLLER_GRACE_MS &&
        // The check of the history database has the cause.
        (name !== 'UsageArchiver' || report?.database.state === 'ok'),
    );
    const error = failing.map((each) => `${each.name}: ${each.error}`).join('; ');
    const [first] = failing;
    return (
      first && { code: 'manager.controller', severity: 'error', params: { error }, sinceMs: first.sinceMs }
    );
  });
}
