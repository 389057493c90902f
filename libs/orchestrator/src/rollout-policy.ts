import { effectiveUpdateConfig, type Service } from '@skep/model';

import { exclusiveClaims } from './volumes/claims.ts';

export type RolloutPolicy = ReturnType<typeof effectiveUpdateConfig>;

export function isRollback(service: Service): boolean {
  const state = service.updateStatus?.state;
  return state === 'rollback_started' || state === 'rollback_paused';
}

/**
 * The policy by which tasks are replaced at the moment: that of updates, or during a rollback that of rollbacks. The order
 * is `stop-first` whenever the old and the new task would write to one volume.
 */
export function rolloutPolicy(service: Service): RolloutPolicy {
  const policy = effectiveUpdateConfig(isRollback(service) ? service.spec.rollback : service.spec.update);
  return policy.order === 'start-first' && exclusiveClaims(service).length > 0
    ? { ...policy, order: 'stop-first' }
    : policy;
}
