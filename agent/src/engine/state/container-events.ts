import type { AttachedInterface } from '../api/network-provider.ts';
import type { ContainerEntry, ContainerRecord } from './container-record.ts';
import type { EventBus } from './event-bus.ts';

/** Publishes a container event with the container's labels, name and image. */
export function publishContainerEvent(
  context: { readonly events: EventBus },
  entry: ContainerEntry,
  action: string,
  attributes: Readonly<Record<string, string>> = {},
): void {
  const { record } = entry;
  context.events.publish({
    kind: 'container',
    action,
    actorId: record.id,
    attributes: { ...record.effective.labels, image: record.config.image, name: record.name, ...attributes },
  });
}

export function publishAllNetworkEvents(
  events: EventBus,
  record: Pick<ContainerRecord, 'id' | 'network'>,
  action: 'connect' | 'disconnect',
): void {
  publishNetworkEvents(events, record, { action, interfaces: record.network?.prepared.interfaces ?? [] });
}

export function publishNetworkEvents(
  events: EventBus,
  container: Pick<ContainerRecord, 'id'>,
  change: { readonly action: 'connect' | 'disconnect'; readonly interfaces: readonly AttachedInterface[] },
): void {
  for (const { networkId, networkName, driver = 'bridge' } of change.interfaces) {
    events.publish({
      kind: 'network',
      action: change.action,
      actorId: networkId,
      attributes: { container: container.id, name: networkName, type: driver },
    });
  }
}
