import { defined } from '@skep/kernel';
import type { Config, Network, Secret, Service } from '@skep/model';
import { servicesReferencing, type ReadTx, type WriteTx } from '@skep/store';

import { removeNetwork } from '../network.ts';
import { liveTasksUsing, originalNameOf } from '../payload-versions.ts';
import { removePayload } from '../payload.ts';
import { isRetained } from '../retained-objects.ts';
import { removeService } from '../service.ts';
import { currentReleases, isCompletionDue } from './stack-releases.ts';
import type { StackChange } from './stack-service.ts';

export function objectsOfStack(
  tx: ReadTx,
  name: string,
): { services: Service[]; networks: Network[]; secrets: Secret[]; configs: Config[] } {
  const isLive = ({ pendingDelete }: Service | Network | Secret | Config): boolean => pendingDelete !== true;
  return {
    services: tx.find('service', 'stack', name).filter(isLive),
    networks: tx.find('network', 'stack', name).filter(isLive),
    secrets: tx.find('secret', 'stack', name).filter(isLive),
    configs: tx.find('config', 'stack', name).filter(isLive),
  };
}

/**
 * Removes the stack's objects that are not in `keptIds`. Keeps those that a rollback needs, unless
 * `isRemoval`.
 */
export function* prune(
  tx: WriteTx,
  name: string,
  keptIds: ReadonlySet<string>,
  isRemoval = false,
): Generator<StackChange> {
  const owned = objectsOfStack(tx, name);
  function* remove(
    kind: StackChange['kind'],
    objects: readonly (Service | Network | Secret | Config)[],
  ): Generator<StackChange> {
    for (const object of objects) {
      if (!keptIds.has(object.id)) {
        REMOVERS[kind](tx, object.id);
        yield { kind, op: 'remove', id: object.id, name: object.spec.name };
      }
    }
  }
  yield* remove('service', owned.services);
  const isRemovable =
    (kind: 'secret' | 'config') =>
    (payload: Secret | Config): boolean => {
      if (isRemoval || keptIds.has(payload.id)) {
        return true;
      }
      const isInUse = servicesReferencing(tx, kind, payload.id).length > 0;
      // Removing a current version that is in use fails below, with an error that names the service.
      return isInUse
        ? originalNameOf(payload) === undefined
        : !isRetained(tx, payload.id) && liveTasksUsing(tx, kind, payload.id).length === 0;
    };
  yield* remove('secret', owned.secrets.filter(isRemovable('secret')));
  yield* remove('config', owned.configs.filter(isRemovable('config')));
  yield* remove(
    'network',
    owned.networks.filter(({ id }) => isRemoval || !isRetained(tx, id)),
  );
}

const REMOVERS: Readonly<Record<StackChange['kind'], (tx: WriteTx, id: string) => unknown>> = {
  service: removeService,
  secret: (tx: WriteTx, ref: string) => removePayload(tx, 'secret', ref),
  config: (tx: WriteTx, ref: string) => removePayload(tx, 'config', ref),
  network: removeNetwork,
};

/** A removal also writes the service's webhook and credentials, and all must fit into one Raft entry. */
const REMOVALS_MAX = 16;

/**
 * Makes a live revision the last good one, and removes the next services that it dropped. Call it while
 * {@link isCompletionDue}.
 */
export function completeRelease(tx: WriteTx, stackId: string): StackChange[] {
  const stack = tx.get('stack', stackId);
  const releases = stack !== undefined && isCompletionDue(tx, stack) ? currentReleases(tx, stack) : undefined;
  if (stack === undefined || releases === undefined) {
    return [];
  }
  const services = objectsOfStack(tx, stack.name).services.filter(
    ({ id }) => releases.deferredIds?.includes(id) === true,
  );
  const rest = services.slice(REMOVALS_MAX).map(({ id }) => id);
  tx.update('stack', {
    ...stack,
    releases: defined({ ...releases, deferredIds: rest.length === 0 ? undefined : rest }),
  });
  return services.slice(0, REMOVALS_MAX).map(({ id }) => removalOf(removeService(tx, id)));
}

export const removalOf = ({ id, spec }: Service): StackChange => ({
  kind: 'service',
  op: 'remove',
  id,
  name: spec.name,
});
