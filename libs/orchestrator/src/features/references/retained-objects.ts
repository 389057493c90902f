import { SwarmError } from '@skep/kernel';
import { hasReleaseFailed, retainedSpecs, type Config, type Secret, type ServiceSpec } from '@skep/model';
import { ENTRY_CHANGES_MAX, servicesReferencing, type ReadTx, type WriteTx } from '@skep/store';

import { failedDeploymentOf } from '../../core/commands/deployments.ts';
import type { PayloadKind } from '../../core/commands/payload-versions.ts';

/** Returns the IDs of the networks, secrets and configs of a spec. */
export function objectIdsOf({ task: { networks = [], container } }: ServiceSpec): string[] {
  return [
    ...networks.map(({ target }) => target),
    ...(container.secrets ?? []).map(({ secretId }) => secretId),
    ...(container.configs ?? []).map(({ configId }) => configId),
  ];
}

/** Whether a rollback needs a network, secret or config. A deploy does not prune it. */
export function isRetained(tx: ReadTx, id: string): boolean {
  const earlier = tx
    .find('service', 'reference', id)
    .flatMap((service) => (service.pendingDelete === true ? [] : retainedSpecs(service).slice(1)));
  return (
    earlier.some((spec) => objectIdsOf(spec).includes(id)) || tx.find('stack', 'reference', id).length > 0
  );
}

interface Holder {
  readonly kind: 'service' | 'stack';
  readonly name: string;
  readonly hasFailed: boolean;
}

/** Returns the services and stacks with an unproven release whose last good revision needs an object. */
export function holdersOf(tx: ReadTx, id: string): Holder[] {
  const services = tx
    .find('service', 'reference', id)
    .filter(
      ({ lastGood, pendingDelete }) =>
        lastGood && pendingDelete !== true && objectIdsOf(lastGood.spec).includes(id),
    )
    .map((service): Holder => ({
      kind: 'service',
      name: service.spec.name,
      hasFailed: hasReleaseFailed(service),
    }));
  const stacks = tx.find('stack', 'reference', id).flatMap((stack): Holder[] => {
    const good = stack.releases.good[0];
    if (good === undefined || good.revision === stack.revision || !good.objectIds.includes(id)) {
      return [];
    }
    // `docker stack rm` removes the services and then the other objects, but not the stack.
    const hasServices = tx
      .find('service', 'stack', stack.name)
      .some(({ pendingDelete }) => pendingDelete !== true);
    return hasServices
      ? [{ kind: 'stack', name: stack.name, hasFailed: failedDeploymentOf(tx, stack) !== undefined }]
      : [];
  });
  return [...services, ...stacks];
}

export function heldError(kind: 'network' | PayloadKind, name: string, holder: Holder): SwarmError {
  return new SwarmError(
    kind === 'network' ? 'failed_precondition' : 'invalid_argument',
    `${kind} '${name}' is in use by the last good revision of ${holder.kind} ${holder.name}; try again when an update of the ${holder.kind} has succeeded`,
  );
}

/** Returns the removed secrets and configs that no last good revision holds any more. */
export function releasedPayloads(
  tx: ReadTx,
): { readonly kind: PayloadKind; readonly payload: Secret | Config }[] {
  return (['secret', 'config'] as const).flatMap((kind) =>
    tx
      .find(kind, 'pendingDelete')
      .filter(({ id }) => holdersOf(tx, id).length === 0)
      .map((payload) => ({ kind, payload })),
  );
}

/** Deletes a released secret or config. One that a rollback has put to use again stays, as a previous version. */
export function settlePayloads(tx: WriteTx): void {
  for (const { kind, payload } of releasedPayloads(tx).slice(0, ENTRY_CHANGES_MAX)) {
    if (servicesReferencing(tx, kind, payload.id).length > 0) {
      tx.patch(kind, payload.id, { pendingDelete: undefined });
    } else {
      tx.remove(kind, payload.id, { version: payload.version });
    }
  }
}
