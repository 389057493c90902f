import { SwarmError } from '@skep/kernel';
import { retainedSpecs, type Config, type Network, type Secret, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

/** Returns the IDs of the networks, secrets and configs of a spec. */
export function objectIdsOf({ task: { networks = [], container } }: ServiceSpec): string[] {
  return [
    ...networks.map(({ target }) => target),
    ...(container.secrets ?? []).map(({ secretId }) => secretId),
    ...(container.configs ?? []).map(({ configId }) => configId),
  ];
}

/** Returns the IDs of the networks, secrets and configs that a rollback needs. A deploy does not prune them. */
export function retainedObjectIds(tx: ReadTx): Set<string> {
  const earlier = tx
    .list('service')
    .flatMap((service) => (service.pendingDelete === true ? [] : retainedSpecs(service).slice(1)));
  return new Set(earlier.flatMap(objectIdsOf));
}

/**
 * Rejects the removal of an object that a last good revision needs. After a successful update the removal is allowed,
 * as in Swarm, so that a user can revoke a secret.
 */
export function assertNotInLastGood(
  tx: ReadTx,
  kind: 'network' | 'secret' | 'config',
  { id, spec }: Network | Secret | Config,
): void {
  const code = kind === 'network' ? 'failed_precondition' : 'invalid_argument';
  for (const { lastGood, pendingDelete } of tx.list('service')) {
    if (lastGood !== undefined && pendingDelete !== true && objectIdsOf(lastGood.spec).includes(id)) {
      const { name } = lastGood.spec;
      throw new SwarmError(
        code,
        `${kind} '${spec.name}' is in use by the following service: ${name} (by its last good revision); try again when its update has succeeded`,
        { details: { services: [name] } },
      );
    }
  }
}
