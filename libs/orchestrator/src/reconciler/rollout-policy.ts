import { effectiveUpdateConfig, type Service } from '@skep/model';
import { updateOrderOf } from '@skep/model/update-order';

export type RolloutPolicy = ReturnType<typeof effectiveUpdateConfig>;

export function isRollback(service: Service): boolean {
  const state = service.updateStatus?.state;
  return state === 'rollback_started' || state === 'rollback_paused';
}

/** Returns the effective update or rollback config. Forces `stop-first` if two tasks must not overlap. */
export function rolloutPolicy(service: Service): RolloutPolicy {
  const phase = isRollback(service) ? 'rollback' : 'update';
  return { ...effectiveUpdateConfig(service.spec[phase]), order: updateOrderOf(service, phase) };
}
