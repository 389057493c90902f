// The console imports this module, so it must not load zod.

/** With this service label set to `automatic`, each task holds a lease, and is replaced when that lease has expired. */
export const FAILOVER_LABEL = 'skep.failover';

export function hasAutomaticFailover(spec: {
  readonly labels?: Readonly<Record<string, string>> | undefined;
}): boolean {
  return spec.labels?.[FAILOVER_LABEL] === 'automatic';
}
