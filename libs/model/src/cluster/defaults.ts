import type { ContainerSpec } from '../containers/container-spec.ts';
import type { RestartPolicy, UpdateConfig } from '../services/service.ts';
import type { ClusterSpec } from './cluster.ts';

const SECOND_NS = 1_000_000_000;

/** swarmkit's defaults. Specs are stored as written, and the defaults apply when they are read. */
export const DEFAULT_STOP_GRACE_NS = 10 * SECOND_NS;
export const DEFAULT_HEARTBEAT_PERIOD_NS = SECOND_NS;
export const DEFAULT_NODE_CERT_EXPIRY_NS = 90 * 86_400 * SECOND_NS;
export const DEFAULT_SUBNET_PREFIX_LENGTH = 24;
export const DEFAULT_DATA_PATH_PORT = 4789;
export const DEFAULT_LOG_RETENTION = { periodMs: 7 * 86_400_000, maxBytes: 1024 ** 3 };
/** The range from which the allocator assigns unspecified published ports. */
export const DYNAMIC_PORT_FIRST = 30_000;
export const DYNAMIC_PORT_LAST = 32_767;

/** Inside 10.0.0.0/8, which applications trust, but outside the default ranges of the large clouds and of Kubernetes. */
export const DEFAULT_ADDRESS_POOLS: readonly string[] = ['10.56.0.0/13', '10.24.0.0/13', '10.72.0.0/13'];

/** `Cluster.portTakeoverDelayMs` of a new cluster. */
export const DEFAULT_PORT_TAKEOVER_DELAY_MS = 120_000;

/** `Cluster.historyRetentionMs` of a new cluster. */
export const DEFAULT_HISTORY_RETENTION_MS = 90 * 86_400_000;

type Complete<T> = { readonly [K in keyof T]-?: Exclude<T[K], undefined> };

export function effectiveRestartPolicy(policy: RestartPolicy | undefined): Complete<RestartPolicy> {
  return {
    condition: policy?.condition ?? 'any',
    delayNs: policy?.delayNs ?? 5 * SECOND_NS,
    maxAttempts: policy?.maxAttempts ?? 0,
    windowNs: policy?.windowNs ?? 0,
  };
}

export function effectiveUpdateConfig(config: UpdateConfig | undefined): Complete<UpdateConfig> {
  return {
    parallelism: config?.parallelism ?? 1,
    delayNs: config?.delayNs ?? 0,
    failureAction: config?.failureAction ?? 'pause',
    monitorNs: config?.monitorNs ?? 5 * SECOND_NS,
    maxFailurePerMille: config?.maxFailurePerMille ?? 0,
    order: config?.order ?? 'stop-first',
  };
}

export function effectiveStopGraceNs(container: ContainerSpec): number {
  return container.stopGracePeriodNs ?? DEFAULT_STOP_GRACE_NS;
}

export function defaultClusterSpec(name = 'default'): ClusterSpec {
  return {
    name,
    orchestration: { taskHistoryRetentionLimit: 5 },
    raft: {
      snapshotInterval: 10_000,
      keepOldSnapshots: 0,
      logEntriesForSlowFollowers: 500,
      electionTick: 10,
      heartbeatTick: 1,
    },
    dispatcher: { heartbeatPeriodNs: DEFAULT_HEARTBEAT_PERIOD_NS },
    ca: { nodeCertExpiryNs: DEFAULT_NODE_CERT_EXPIRY_NS },
    autoLockManagers: false,
  };
}

/** Many services are meant to run at their CPU limit, so that alert is off. */
export const DEFAULT_ALERT_THRESHOLDS = {
  cpuPercent: 90,
  memoryPercent: 90,
  diskPercent: 90,
  serviceCpuPercent: 0,
  serviceMemoryPercent: 90,
  durationMs: 600_000,
};

/** The last few backups are kept regardless of their day, because the newest may postdate an incident. */
export const DEFAULT_BACKUP_RETENTION = { last: 3, daily: 7, weekly: 4, monthly: 6 } as const;
