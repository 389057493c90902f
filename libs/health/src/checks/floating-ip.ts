import type { CheckResult, ClusterState } from '../check.ts';
import { floatingIpStateOf } from '../domains/floating-ip-state.ts';
import { CLUSTER } from '../subjects.ts';

/** During a move, the reports of the nodes disagree for a few seconds. */
const ALERT = { holdMs: 30_000 };

/** The check of the nodes reports their conditions, such as a missing keepalived. */
export function checkFloatingIp({ tx, floatingIpHook }: ClusterState): CheckResult {
  const floatingIp = tx.cluster()?.floatingIp;
  if (floatingIp === undefined) {
    return { checked: 0, findings: [] };
  }
  const { problems } = floatingIpStateOf(tx, floatingIp, floatingIpHook);
  // A new leader has not called the provider yet, so the alerts of the previous one do not resolve.
  const isUnverified = problems.some(({ severity }) => severity === 'unknown');
  const findings = problems.map((problem) => ({ ...problem, subject: CLUSTER, alert: ALERT }));
  const unsettled = ['hookFailed', 'unheld', 'noStandby'].map(
    (code) => `${CLUSTER.kind}:${CLUSTER.id}:floatingIp.${code}`,
  );
  return { checked: 1, findings, unsettled: isUnverified ? unsettled : [] };
}
