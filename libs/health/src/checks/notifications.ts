import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';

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
  return { checked: deliveryErrorOf === undefined ? 0 : channels.length, findings };
}
