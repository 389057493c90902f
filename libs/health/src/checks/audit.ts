import { isWithinLast } from '@skep/kernel';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { CLUSTER } from '../subjects.ts';

/** How long a loss of entries stays a finding. */
const LOSS_SHOWN_MS = 86_400_000;

export function checkAuditForwarding({ tx, nowMs, auditForwarding }: ClusterState): CheckResult {
  const checked = tx.cluster()?.audit?.destinations?.length ?? 0;
  const all = auditForwarding ?? [];
  const failing = all.filter(({ error }) => error !== undefined);
  const lossy = all.filter(({ lost }) => lost !== undefined && isWithinLast(LOSS_SHOWN_MS, lost.atMs, nowMs));
  const unconfirmed = all.filter(
    ({ error, sentAtMs, pending }) => (error ?? sentAtMs) === undefined && pending !== 0,
  );
  const findings = [
    ...finding('cluster.auditForwarding', 'warning', failing),
    ...finding('cluster.auditLost', 'warning', lossy),
    // A new leader must not resolve the alert before its first attempt has ended.
    ...(failing.length === 0 ? finding('cluster.auditForwarding', 'unknown', unconfirmed) : []),
  ];
  return { checked, findings, isIncomplete: checked > 0 && auditForwarding === undefined };
}

function finding(
  code: string,
  severity: Finding['severity'],
  destinations: NonNullable<ClusterState['auditForwarding']>,
): Finding[] {
  const [first] = destinations;
  if (first === undefined) {
    return [];
  }
  const names = destinations.map(({ name }) => name).join(', ');
  const params = { destinations: names, ...(first.error !== undefined && { error: first.error }) };
  return [{ subject: CLUSTER, severity, reason: { code, params, sinceMs: first.failingSinceMs } }];
}
