import { z } from 'zod';

const Delay = z.int().min(0, 'must not be negative').max(86_400_000, 'must be at most 24 hours');

/** How the cluster reacts to nodes that miss their heartbeats. */
export const FailoverSettings = z.strictObject({
  /** How long a node that only other nodes can reach keeps its tasks. With 0, only the leader's view counts. */
  disconnectTimeoutMs: Delay,
  /** How long a task on a node that is down takes precedence over its replacement, should the node return. */
  adoptionWindowMs: Delay,
  /** How long replacements wait when most nodes are silent. With 0, they never wait. */
  holdTimeoutMs: Delay,
  /** Whether the single writer of a network or plugin volume is replaced while it may still run. */
  networkVolumes: z.boolean(),
});
export type FailoverSettings = z.infer<typeof FailoverSettings>;

/** The settings that differ from the defaults, or that an update changes. */
export const FailoverOverrides = FailoverSettings.partial();
export type FailoverOverrides = z.infer<typeof FailoverOverrides>;

export function failoverSettingsOf(
  cluster: { readonly failover?: FailoverOverrides | undefined } | undefined,
): FailoverSettings {
  const {
    disconnectTimeoutMs = 600_000,
    adoptionWindowMs = 600_000,
    holdTimeoutMs = 300_000,
    networkVolumes = false,
  } = cluster?.failover ?? {};
  return { disconnectTimeoutMs, adoptionWindowMs, holdTimeoutMs, networkVolumes };
}
