import { failoverSettingsOf } from '@skep/model';
import { backupProblems, usedCertificates } from '@skep/orchestrator';
import { ownerNameOf } from '@skep/orchestrator/control/access';
import { caRotationProgress } from '@skep/orchestrator/control/ca-rotation';
import { activeDockerListener, isCurrentCertificate } from '@skep/orchestrator/control/docker-listener';
import type { ReadTx } from '@skep/store';

import { certificateExpiryMs } from '../../cluster/ca/certificate-expiry.ts';
import type { UsageView } from '../../cluster/dispatcher/nodes/usage-cache.ts';
import { serviceSummary } from '../../consensus/state/service-summary.ts';
import type { ClusterFacts } from './condition-types.ts';
import { EVENT_MAX_AGE_MS } from './one-time-events.ts';
import { usageReadings } from './usage-conditions.ts';
import { boundCopies } from './volume-conditions.ts';
import { incidentOf, type VolumeEvent } from './volume-events.ts';

/** Collects the inputs of the alert conditions from the store and the node reports. */
export function clusterFacts(
  tx: ReadTx,
  usage: UsageView,
  events: readonly VolumeEvent[],
  nowMs: number,
): ClusterFacts {
  const cluster = tx.cluster();
  const isScheduled = tx.list('backupPlan').length > 0;
  return {
    nodes: tx.list('node'),
    services: tx.list('service').map((service) => ({ service, summary: serviceSummary(tx, service, nowMs) })),
    deployments: tx
      .list('deployment')
      .filter(({ pending, updatedAtMs }) => pending !== undefined || nowMs - updatedAtMs <= EVENT_MAX_AGE_MS),
    diskOf: (nodeId) => usage.node(nodeId)?.figures,
    readings: usageReadings(tx, usage),
    thresholds: cluster?.alertThresholds,
    failover: failoverSettingsOf(cluster),
    sentOf: (key) => cluster?.notified?.things[key],
    caExpiryMs: cluster === undefined ? undefined : certificateExpiryMs(cluster.ca.certificatePem),
    caRotationPending: caRotationProgress(tx).flatMap(({ name, state }) => (state === 'done' ? [] : name)),
    domainCertificates: usedCertificates(tx, nowMs),
    dockerListener: dockerListenerFacts(tx),
    backup: isScheduled ? backupProblems(tx, nowMs) : undefined,
    isRecovering: isScheduled && cluster?.recovery !== undefined,
    copies: boundCopies(tx),
    incidents: events.map((event) => incidentOf(tx, event)),
    nowMs,
  };
}

/** Omits the client certificates that are revoked, or whose user is disabled. */
function dockerListenerFacts(tx: ReadTx): ClusterFacts['dockerListener'] {
  const listener = activeDockerListener(tx);
  if (listener === undefined) {
    return undefined;
  }
  const clients = tx.list('apiToken').flatMap((token) => {
    const { id, name, createdAtMs, expiresAtMs } = token;
    return isCurrentCertificate(tx, token) && tx.get('user', token.ownerId)?.disabled !== true
      ? { id, name, ownerName: ownerNameOf(tx, token), createdAtMs, expiresAtMs }
      : [];
  });
  return { caExpiryMs: certificateExpiryMs(listener.ca.certificatePem), clients };
}
