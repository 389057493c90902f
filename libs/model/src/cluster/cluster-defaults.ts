import type { Cluster } from './cluster.ts';
import { DEFAULT_HISTORY_RETENTION_MS, DEFAULT_PORT_TAKEOVER_DELAY_MS } from './defaults.ts';
import { DEFAULT_LOG_DRIVER } from './log-settings.ts';
import { DEFAULT_SYSTEM_RESERVED } from './system-reserved.ts';

/** The settings that `swarm init` stores. */
export const DEFAULT_CLUSTER_SETTINGS = {
  deployerRights: [],
  volumeFailover: false,
  restrictLoopback: true,
  strictNodeAddresses: true,
  publishIpv6: true,
  portReadiness: true,
  startFirst: true,
  pinDigests: true,
  portTakeoverDelayMs: DEFAULT_PORT_TAKEOVER_DELAY_MS,
  maskSensitiveValues: true,
  logDriver: DEFAULT_LOG_DRIVER,
  historyRetentionMs: DEFAULT_HISTORY_RETENTION_MS,
  systemReserved: DEFAULT_SYSTEM_RESERVED,
} satisfies Partial<Cluster>;
