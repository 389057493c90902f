import type { CheckResult, ClusterState } from '../check.ts';
import { openAlert, type Finding } from '../finding.ts';
import { CLUSTER } from '../subjects.ts';

/** The other channels receive the alert about a channel that fails. */
export function checkNotifications({ tx, deliveryOf }: ClusterState): CheckResult {
  const channels = tx.cluster()?.notificationChannels ?? [];
  const findings = channels.flatMap(({ name }): Finding | [] => {
    const { sentAtMs, error } = deliveryOf?.(name) ?? {};
    const common = {
      key: `channel:${name}:channel.failing`,
      subject: { kind: 'channel', id: name, name },
    } as const;
    if (error !== undefined) {
      const reason = { code: 'channel.failing', params: { self: name, error } };
      return { ...common, severity: 'warning', reason, alert: channels.length > 1 ? undefined : false };
    }
    // A new leader knows of an earlier failure only through its alert.
    return sentAtMs === undefined && openAlert(tx, common.key) !== undefined
      ? { ...common, severity: 'unknown', reason: { code: 'channel.unverified', params: { self: name } } }
      : [];
  });
  return { checked: channels.length, findings, isIncomplete: deliveryOf === undefined };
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
