import { updateOrderOf, type OrderSource, type RolloutPhase } from '@skep/model/update-order';

/** Returns the effective order. `forced` is start-first that runs as stop-first because tasks must not overlap. */
export function updateOrder(
  service: OrderSource,
  phase: RolloutPhase,
): 'startfirst' | 'stopfirst' | 'forced' {
  if (updateOrderOf(service, phase) === 'start-first') {
    return 'startfirst';
  }
  return service.spec[phase]?.order === 'start-first' ? 'forced' : 'stopfirst';
}

/** Whether a service has canary or blue-green updates, to which the order and the parallelism do not apply. */
export const isStaged = ({ labels }: OrderSource['spec']): boolean =>
  ['canary', 'blue-green'].includes(labels?.['skep.update.strategy'] ?? '');
