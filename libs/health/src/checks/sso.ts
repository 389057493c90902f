import { countUnverifiableUsers } from '@skep/orchestrator/admin/access/sso-users';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { CLUSTER } from '../subjects.ts';

/** Reports when users cannot be verified with the identity provider. */
export function checkSso({ tx, nowMs, sso: status = {} }: ClusterState): CheckResult {
  const issuer = tx.cluster()?.sso?.issuer;
  if (issuer === undefined) {
    return { checked: 0, findings: [] };
  }
  const { checkedAtMs, error, failingSinceMs } = status;
  const findings: Finding[] = [];
  if (error !== undefined || checkedAtMs === undefined) {
    const params = error === undefined ? { issuer } : { issuer, error };
    const reason = { code: 'cluster.sso', params, sinceMs: failingSinceMs };
    findings.push({ subject: CLUSTER, severity: error === undefined ? 'unknown' : 'warning', reason });
  }
  const unverifiable = countUnverifiableUsers(tx, nowMs);
  if (unverifiable > 0) {
    const reason = { code: 'cluster.ssoNoRefresh', params: { count: String(unverifiable) } };
    findings.push({ subject: CLUSTER, severity: 'warning', reason });
  }
  return { checked: 1, findings };
}
