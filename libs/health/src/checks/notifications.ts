import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { CLUSTER } from '../subjects.ts';

/** The other channels receive the alert about a channel that fails. */
export function checkNotifications({ tx, deliveryErrorOf }: ClusterState): CheckResult {
  const channels = tx.cluster()?.notificationChannels ?? [];
  const findings = channels.flatMap(({ name }): Finding | [] => {
    const error = deliveryErrorOf?.(name);
    if (error === undefined) {
      return [];
    }
    return {
      subject: { kind: 'channel', id: name, name },
      severity: 'warning',
      reason: { code: 'channel.failing', params: { self: name, error } },
      alert: channels.length > 1 ? undefined : false,
    };
  });
  return { checked: channels.length, findings, isIncomplete: deliveryErrorOf === undefined };
}

export function checkHeartbeat({ tx, heartbeat: status = {} }: ClusterState): CheckResult {
  const host = tx.cluster()?.heartbeat?.host;
  const { sentAtMs, error, failingSinceMs } = status;
  if (host === undefined) {
    return { checked: 0, findings: [] };
  }
  if (error === undefined && sentAtMs !== undefined) {
    return { checked: 1, findings: [] };
  }
  const params = error === undefined ? { host } : { host, error };
  const reason = { code: 'cluster.heartbeat', params, sinceMs: failingSinceMs };
  return {
    checked: 1,
    findings: [{ subject: CLUSTER, severity: error === undefined ? 'unknown' : 'warning', reason }],
  };
}
