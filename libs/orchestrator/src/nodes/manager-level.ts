import { SwarmError } from '@skep/kernel';
import { sessionLevelOf, supports, type ManagerFeature, type Node, type SessionFeature } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { nameOfNode } from './node-name.ts';

/** Whether all managers can store `Service.waitingFor` and `Task.generation`. */
export const canStoreRolloutState = (tx: ReadTx): boolean => managersWithout(tx, 'rolloutState').length === 0;

/** Whether all managers maintain `Service.imageDigests`. */
export const canStoreDigests = (tx: ReadTx): boolean => managersWithout(tx, 'imageDigests').length === 0;

/** Whether all managers know certificates. */
export const canStoreCertificates = (tx: ReadTx): boolean => managersWithout(tx, 'domains').length === 0;

/** Whether all managers support redeploy webhooks and image watches. */
export const canRedeploy = (tx: ReadTx): boolean => managersWithout(tx, 'redeploys').length === 0;

/** Whether all managers keep the replica count of an autoscaled service. */
export const canAutoscale = (tx: ReadTx): boolean => managersWithout(tx, 'autoscaling').length === 0;

/** Whether all managers can store `Service.handover`. */
export const canHandOverDomains = (tx: ReadTx): boolean =>
  managersWithout(tx, 'domainHandovers').length === 0;

/** Whether all managers can continue a rebalance. */
export const canRebalance = (tx: ReadTx): boolean => managersWithout(tx, 'rebalancing').length === 0;

/** Whether all managers can continue a deployment. */
export const canRecordDeployments = (tx: ReadTx): boolean => allManagersSupport(tx, 'deployments');

/** Whether all managers apply the store action `retime`. */
export const canRepairTimes = (tx: ReadTx): boolean => managersWithout(tx, 'timeRepair').length === 0;

/** Whether all managers know lost tasks and held nodes. A manager that is still joining must not end an adoption. */
export const canDeferFailover = (tx: ReadTx): boolean => allManagersSupport(tx, 'failover');

/** Whether all managers maintain `Service.lastGood`. */
export const canStoreGoodRevisions = (tx: ReadTx): boolean => allManagersSupport(tx, 'goodRevisions');

/** Whether all managers read backup files of format 4. */
export const canReadBackupClocks = (tx: ReadTx): boolean => allManagersSupport(tx, 'backupScopes');

export const canStoreNatAddresses = (tx: ReadTx): boolean => allManagersSupport(tx, 'nodeAddresses');

/** A manager that is still joining counts if its agent is recent enough. */
const allManagersSupport = (
  tx: ReadTx,
  feature: 'failover' | 'goodRevisions' | 'nodeAddresses' | 'deployments' | 'backupScopes',
): boolean =>
  tx
    .find('node', 'manager')
    .every(
      (node) => !isManagerWithout(node, feature) || (isLevelPending(node) && supports(node, 'lostTasks')),
    );

/** Features that an agent gained in the same release as its manager. */
const AGENT_FEATURES: Partial<Record<ManagerFeature, SessionFeature>> = {
  networkEncryption: 'encryptedNetworks',
  storedIpv6: 'ipv6',
  networkPolicies: 'isolation',
  dockerListener: 'remoteDockerClients',
  failover: 'lostTasks',
  secondFactors: 'lostTasks',
  goodRevisions: 'lostTasks',
};

/** A promoted node reports no manager level until it has joined the Raft group, so the level of its agent counts. */
function isManagerWithout(node: Node, feature: ManagerFeature): boolean {
  if (node.manager !== undefined) {
    return !supports(node, feature);
  }
  const agentFeature = AGENT_FEATURES[feature];
  return (
    node.spec.role === 'manager' &&
    node.description !== undefined &&
    agentFeature !== undefined &&
    !supports(node, agentFeature)
  );
}

/** A new manager announces its address and level after it has joined the Raft group. One of 0.1.0 has no level. */
function isLevelPending({ manager, description }: Node): boolean {
  return (
    manager !== undefined &&
    manager.level === undefined &&
    manager.apiUrl === undefined &&
    sessionLevelOf(description) > 0
  );
}

export function managersWithout(tx: ReadTx, feature: ManagerFeature): string[] {
  return tx
    .find('node', 'manager')
    .filter((node) => isManagerWithout(node, feature))
    .map(nameOfNode)
    .sort();
}

/**
 * Rejects a write that an older manager could not handle. `subject` is the plural subject of the message: "scheduled
 * backups".
 * @throws SwarmError `failed_precondition` that names the nodes to upgrade.
 */
export function assertManagersSupport(tx: ReadTx, feature: ManagerFeature, subject: string): void {
  const old = managersWithout(tx, feature);
  if (old.length === 0) {
    return;
  }
  const joining = new Set(tx.find('node', 'manager').filter(isLevelPending).map(nameOfNode));
  const names = old.join(', ');
  throw new SwarmError(
    'failed_precondition',
    old.every((name) => joining.has(name))
      ? `${subject} require the version of all managers, and ${names} did not report it yet; try again in a moment`
      : `${subject} require a newer version of Skep on all managers: upgrade ${names}, then try again`,
    { details: { nodes: old } },
  );
}
