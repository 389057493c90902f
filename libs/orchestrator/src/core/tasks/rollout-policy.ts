import { memoizeByObject } from '@skep/kernel';
import type { Service } from '@skep/model';
import { effectiveUpdateConfig } from '@skep/model/defaults';
import { updateOrderOf } from '@skep/model/update-order';

export type RolloutPolicy = ReturnType<typeof effectiveUpdateConfig>;

export function isRollback(service: Service): boolean {
  const state = service.updateStatus?.state;
  return state === 'rollback_started' || state === 'rollback_paused';
}

/** Returns the effective update or rollback config. Forces `stop-first` if two tasks must not overlap. */
export const rolloutPolicy: (service: Service) => RolloutPolicy = memoizeByObject((service: Service) => {
  const phase = isRollback(service) ? 'rollback' : 'update';
  return { ...effectiveUpdateConfig(service.spec[phase]), order: updateOrderOf(service, phase) };
});
