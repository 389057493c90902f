import { z } from 'zod';

import { CustomRole } from '../access/project.ts';
import { SecondFactorPolicy } from '../access/second-factor.ts';
import { SsoSettings } from '../access/sso.ts';
import { AlertThresholds } from '../audit/alert-thresholds.ts';
import { AuditSettings } from '../audit/audit-settings.ts';
import { NotificationChannel, NotificationState } from '../audit/notification.ts';
import { SILENCES_MAX, Silence } from '../audit/silence.ts';
import { HostPermission } from '../base/host-requirement.ts';
import { DurationNs, Labels, changedFromShape, objectMetaShape } from '../base/meta.ts';
import { PORT_RANGE_FORMAT, PORT_TAKEOVER_DELAY_MAX_MS, parsePortRange } from '../base/port-range.ts';
import { LogRetention } from '../containers/log-retention.ts';
import { CaRotation, SigningCa } from '../nodes/cluster-ca.ts';
import { LogDriver } from '../services/service.ts';
import { TEMPLATE_REPOSITORIES_MAX, TemplateRepository } from '../sources/template-repository.ts';
import { DockerListener } from './docker-listener.ts';
import { FailoverOverrides } from './failover.ts';
import { FloatingIp } from './floating-ip.ts';
import { Heartbeat } from './heartbeat.ts';
import { ProxySettings } from './proxy-settings.ts';
import { RebalanceState } from './rebalance.ts';

export const ClusterSpec = z.strictObject({
  name: z.string().min(1).max(255),
  labels: Labels.optional(),
  orchestration: z.strictObject({ taskHistoryRetentionLimit: z.int().min(0).max(10_000) }),
  raft: z.strictObject({
    snapshotInterval: z.int().min(1),
    keepOldSnapshots: z.int().min(0).max(100).optional(),
    logEntriesForSlowFollowers: z.int().min(0).optional(),
    electionTick: z.int().min(2),
    heartbeatTick: z.int().min(1),
  }),
  dispatcher: z.strictObject({ heartbeatPeriodNs: DurationNs }),
  ca: z.strictObject({ nodeCertExpiryNs: DurationNs }),
  autoLockManagers: z.boolean(),
});
export type ClusterSpec = z.infer<typeof ClusterSpec>;

const ReservedAmount = z.int().min(0, 'must not be negative; use 0 to reserve nothing');

/**
 * The cluster singleton. `joinTokens` and `unlockKey` are secrets, and are returned only on explicit request. The other
 * keys are never returned.
 */
export const Cluster = z.strictObject({
  ...objectMetaShape,
  ...changedFromShape,
  spec: ClusterSpec,
  ca: SigningCa,
  /** Present during a rotation of the root. */
  caRotation: CaRotation.optional(),
  joinTokens: z.strictObject({ worker: z.string(), manager: z.string() }),
  /** The key that wraps the managers' data encryption keys. Present while `spec.autoLockManagers` is set. */
  unlockKey: z.string().optional(),
  addressPools: z.array(z.string()),
  subnetPrefixLength: z.int().min(8).max(30),
  dataPathPort: z.int().min(1).max(65_535),
  /** The host permissions of the deployer role. */
  deployerRights: z.array(HostPermission).max(16),
  /** The roles that projects can bind besides the built-in ones. */
  customRoles: z.array(CustomRole).optional(),
  /** Whether a task may start on another node, without its data, while the node of its volume is unavailable. */
  volumeFailover: z.boolean(),
  /** See `failoverSettingsOf`. */
  failover: FailoverOverrides.optional(),
  /** Whether a git server or image registry on a host's loopback needs `host.network`. */
  restrictLoopback: z.boolean(),
  /** Whether the published ports of services are also open on the nodes' IPv6 addresses. */
  publishIpv6: z.boolean(),
  /** Host ports that no service or container may publish, in addition to Skep's own: `22`, `9100-9110/tcp`. */
  reservedPorts: z
    .array(z.string().refine((text) => parsePortRange(text) !== undefined, PORT_RANGE_FORMAT))
    .max(256)
    .optional(),
  /** How long a service waits for a port after a host process has released it, so that the process can restart. */
  portTakeoverDelayMs: z.int().min(0).max(PORT_TAKEOVER_DELAY_MAX_MS, 'must be at most 1 hour'),
  /** Whether nodes accept VXLAN packets only from other nodes, and a host that fails its checks cannot join. */
  strictNodeAddresses: z.boolean(),
  /** Whether the API masks environment values, command lines and config contents for viewers and operators. */
  maskSensitiveValues: z.boolean(),
  /** The local users who must have a second factor. Absent means `off`. */
  requireSecondFactor: SecondFactorPolicy.optional(),
  /** The log driver of containers that name none: Docker's `TaskDefaults.LogDriver`. */
  logDriver: LogDriver,
  /** Whether a new task with a domain or a published TCP port is ready only once that port accepts connections. */
  portReadiness: z.boolean(),
  /** Whether the default update order is `start-first` for a service with a domain and no exclusive resource. */
  startFirst: z.boolean(),
  /** Whether all tasks of a revision run the same image digest. */
  pinDigests: z.boolean(),
  /** Whether new overlay networks without the option `encrypted` are encrypted. Existing networks never change. */
  encryptNetworks: z.boolean().optional(),
  /** The age at which a node replaces its WireGuard key. Absent until it is changed; see `DEFAULT_NETWORK_KEY_INTERVAL_MS`. */
  networkKeyIntervalMs: z
    .int()
    .min(600_000, 'must be at least 10 minutes')
    .max(365 * 86_400_000, 'must be at most 365 days')
    .optional(),
  /** Incremented to make every node replace its WireGuard key. */
  networkKeyGeneration: z.int().nonnegative().optional(),
  /** Absent until it is changed; see `logSettingsOf`. */
  logRetention: LogRetention.optional(),
  /** How long the history database keeps events, and the revisions of removed services and stacks. 0 keeps them forever. */
  historyRetentionMs: z
    .int()
    .max(36_500 * 86_400_000, 'must be at most 36500 days')
    .refine((ms) => ms === 0 || ms >= 86_400_000, 'must be at least 1 day, or 0 to keep the history forever'),
  /** Absent until a user changes a default. */
  alertThresholds: AlertThresholds.optional(),
  /** See `systemReservedOn`. */
  systemReserved: z.strictObject({ nanoCpus: ReservedAmount, memoryBytes: ReservedAmount }),
  /** Docker's `CAConfig.ForceRotate` counter. Docker clients change it to request a new root. */
  caForceRotate: z.int().min(0).optional(),
  /** Set from a restore of the cluster until its volumes are back. Volume failover and scheduled backups are suspended. */
  recovery: z.strictObject({ sinceMs: z.int() }).optional(),
  /** Set after a restore or a forced new cluster, until the leases of the former leader have expired. */
  hasUnknownLeases: z.boolean().optional(),
  /** The one-time setup link for creating the first administrator: the SHA-256 of its token, and its expiry. */
  setup: z.strictObject({ tokenSha256: z.string(), expiresAtMs: z.int() }).optional(),
  /**
   * The notification channels and the delivery state (`notified`). They are separate because users write one and the
   * leader the other.
   */
  notificationChannels: z.array(NotificationChannel).max(16).optional(),
  notified: NotificationState.optional(),
  heartbeat: Heartbeat.optional(),
  sso: SsoSettings.optional(),
  audit: AuditSettings.optional(),
  silences: z.array(Silence).max(SILENCES_MAX).optional(),
  /** Absent until a setting is changed; see `proxySettingsOf`. */
  proxy: ProxySettings.optional(),
  floatingIp: FloatingIp.optional(),
  /** Absent until the listener is first enabled. */
  dockerListener: DockerListener.optional(),
  /** Absent until the first rebalance or change of its settings. */
  rebalance: RebalanceState.optional(),
  /** Sorted by name. Absent if there are none. */
  templateRepositories: z.array(TemplateRepository).max(TEMPLATE_REPOSITORIES_MAX).optional(),
  /** The JWK thumbprint of the ACME account key, from which each proxy computes its HTTP-01 responses. It is public. */
  acmeThumbprint: z.string().optional(),
});
export type Cluster = z.infer<typeof Cluster>;
