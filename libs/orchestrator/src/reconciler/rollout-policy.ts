import { effectiveUpdateConfig, hasAtMostOnceLabel, type Service } from '@skep/model';

import { exclusiveClaims } from '../volumes/claims.ts';

export type RolloutPolicy = ReturnType<typeof effectiveUpdateConfig>;

export function isRollback(service: Service): boolean {
  const state = service.updateStatus?.state;
  return state === 'rollback_started' || state === 'rollback_paused';
}

/** Returns the effective update or rollback config. Forces `stop-first` if two tasks must not overlap. */
export function rolloutPolicy(service: Service): RolloutPolicy {
  const policy = effectiveUpdateConfig(isRollback(service) ? service.spec.rollback : service.spec.update);
  return policy.order === 'start-first' &&
    (hasAtMostOnceLabel(service.spec) || exclusiveClaims(service).length > 0)
    ? { ...policy, order: 'stop-first' }
    : policy;
}
