// The console imports this module, so it must not load zod.

/** With this service label set to `automatic`, each task holds a lease, and is replaced when that lease has expired. */
export const FAILOVER_LABEL = 'skep.failover';

export function hasAutomaticFailover(spec: {
  readonly labels?: Readonly<Record<string, string>> | undefined;
}): boolean {
  return spec.labels?.[FAILOVER_LABEL] === 'automatic';
}

/**
 * How long a node may run a task after it has sent the request that the leader granted. A new leader relies on these
 * values for the grants of its predecessor, so they never change.
 */
export const LEASE_MS = {
  normal: 16_000,
  /** Covers a planned restart of swarmd. */
  extended: 60_000,
} as const;

export const LEASE_EXPIRED_ERROR = 'task: stopped because its node could not renew the lease';

/** Whether a task was stopped because its lease ended. */
export function hasLeaseExpired(task: {
  readonly status: { readonly reason?: { readonly code: string } | undefined };
}): boolean {
  return task.status.reason?.code === 'run.lease';
}
