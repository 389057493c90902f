import { defined } from '@skep/kernel';
import type { ServiceSpec, UpdateConfig } from '@skep/model';
import { defaultOrderOf, type OrderSource, type RolloutPhase } from '@skep/model/update-order';

/** Sets the order of each existing config for which `service` is `start-first` only by default. */
function mapDefaultOrder(
  spec: ServiceSpec,
  service: OrderSource,
  map: (order: UpdateConfig['order']) => UpdateConfig['order'],
): ServiceSpec {
  const configOf = (phase: RolloutPhase): UpdateConfig | undefined => {
    const [config, stored] = [spec[phase], service.spec[phase]];
    const isDefault =
      stored !== undefined && stored.order === undefined && defaultOrderOf(service, phase) === 'start-first';
    return config !== undefined && isDefault ? defined({ ...config, order: map(config.order) }) : config;
  };
  return defined({ ...spec, update: configOf('update'), rollback: configOf('rollback') });
}

/** Returns the spec with its default order, because Docker's API always names one. */
export function withDefaultOrder(service: OrderSource): ServiceSpec {
  return mapDefaultOrder(service.spec, service, () => 'start-first');
}

/** Removes the default order that a client has read and sent back, so that it does not become the user's choice. */
export function withoutDefaultOrder(sent: ServiceSpec, stored: OrderSource): ServiceSpec {
  return mapDefaultOrder(sent, stored, (order) => (order === 'start-first' ? undefined : order));
}
