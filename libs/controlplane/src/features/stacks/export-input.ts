import type { ExportInput } from '@skep/compose';
import { SwarmError } from '@skep/kernel';
import type { Service, ServiceSpec } from '@skep/model';
import { originalNameOf } from '@skep/orchestrator/core/commands/payload-versions';
import { objectsOfStack } from '@skep/orchestrator/features/stacks/stack';
import type { ReadTx } from '@skep/store';

import { withNetworkNames } from './readable-spec.ts';

/**
 * Returns the current objects of a stack, with names instead of IDs. Old versions of secrets and configs are omitted.
 * @throws SwarmError `not_found` "Nothing found in stack: x".
 */
export function exportInput(
  tx: ReadTx,
  name: string,
  specOf = ({ spec }: Service): ServiceSpec => spec,
): ExportInput {
  const { services, networks, secrets, configs } = objectsOfStack(tx, name);
  if (services.length + networks.length + secrets.length + configs.length === 0) {
    throw new SwarmError('not_found', `Nothing found in stack: ${name}`);
  }
  const { failureAction, releases } = tx.byName('stack', name) ?? {};
  return {
    name,
    failureAction,
    services: services
      .filter(({ id }) => releases?.deferredIds?.includes(id) !== true)
      .map((service) => withNetworkNames(tx, specOf(service))),
    networks: networks.map(({ spec }) => spec),
    secrets: secrets.filter((secret) => originalNameOf(secret) === undefined).map(({ spec }) => spec),
    configs: configs
      .filter((config) => originalNameOf(config) === undefined)
      .map(({ spec, data }) => ({ ...spec, data })),
  };
}
