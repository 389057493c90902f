import type { Check } from '../check.ts';
import { checkAuditForwarding } from './audit.ts';
import { checkAutoscaling } from './autoscaling.ts';
import { checkBackups } from './backups.ts';
import { checkCertificates, checkClusterCa, checkDockerCertificates } from './certificates.ts';
import { checkDomains } from './domains.ts';
import { checkEncryption } from './encryption.ts';
import { checkExposure } from './exposure.ts';
import { checkFloatingIp } from './floating-ip.ts';
import { checkDnsProgram } from './manager-probes.ts';
import { checkControllers, checkHistory } from './manager-reports.ts';
import { checkManagers } from './managers.ts';
import { checkNetworkPolicies } from './network-policies.ts';
import { checkDataPath, checkNodes } from './nodes.ts';
import { checkHeartbeat, checkNotifications } from './notifications.ts';
import { checkRebalance, checkTransfers, checkUpgrade } from './operations.ts';
import { checkPreviews } from './previews.ts';
import { checkQuotas } from './quotas.ts';
import { checkReplication } from './replication.ts';
import { checkImageWatches, checkServices } from './services.ts';
import { checkSettings } from './settings.ts';
import { checkSso } from './sso.ts';
import { checkStacks } from './stacks.ts';
import { checkSubnets } from './subnets.ts';
import { checkCanaries, checkSleep } from './traffic.ts';
import { checkUsage } from './usage.ts';
import { checkVault } from './vault.ts';
import { checkVolumes } from './volumes.ts';

/** All checks of a cluster, in the order in which they are shown. The names are part of the API. */
export const CHECKS = {
  managers: checkManagers,
  nodes: checkNodes,
  'data path': checkDataPath,
  usage: checkUsage,
  services: checkServices,
  autoscaling: checkAutoscaling,
  canaries: checkCanaries,
  sleep: checkSleep,
  quotas: checkQuotas,
  images: checkImageWatches,
  Vault: checkVault,
  stacks: checkStacks,
  previews: checkPreviews,
  domains: checkDomains,
  'floating IP': checkFloatingIp,
  certificates: checkCertificates,
  'DNS provider': checkDnsProgram,
  CA: checkClusterCa,
  'Docker API': checkDockerCertificates,
  volumes: checkVolumes,
  replication: checkReplication,
  transfers: checkTransfers,
  backups: checkBackups,
  subnets: checkSubnets,
  encryption: checkEncryption,
  'network policies': checkNetworkPolicies,
  internet: checkExposure,
  settings: checkSettings,
  upgrade: checkUpgrade,
  rebalance: checkRebalance,
  notifications: checkNotifications,
  heartbeat: checkHeartbeat,
  'single sign-on': checkSso,
  'audit forwarding': checkAuditForwarding,
  'history database': checkHistory,
  controllers: checkControllers,
} satisfies Readonly<Record<string, Check>>;
