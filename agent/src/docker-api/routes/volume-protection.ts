import { SwarmError } from '@skep/kernel';
import type { BoundVolumesResponse } from '@skep/wire';

import type { VolumeDetails } from '../../engine/api/volume-api.ts';
import type { DockerApiContext } from '../context.ts';

type Bindings = Omit<BoundVolumesResponse, 't'>;

/** Returns undefined if the node is in a cluster whose leader does not respond. */
async function readBindings({ node, managerClient, log }: DockerApiContext): Promise<Bindings | undefined> {
  if ((await node.info()).state === 'inactive') {
    return { names: [], bound: [] };
  }
  try {
    return await managerClient?.()?.call('boundVolumes', {});
  } catch (err: unknown) {
    log.warn({ err }, 'failed to read the volume bindings from the leader');
    return undefined;
  }
}

const mayBeBound = ({ wasUsedByTask, isAnonymous }: VolumeDetails): boolean => wasUsedByTask ?? !isAnonymous;

/** Returns a predicate for the volumes that a service or its rollback needs. Without a leader, all named ones count. */
export async function neededVolumes(context: DockerApiContext): Promise<(volume: VolumeDetails) => boolean> {
  const bindings = await readBindings(context);
  const needed = new Set(bindings?.names);
  return (volume) =>
    bindings === undefined ? !volume.isAnonymous || mayBeBound(volume) : needed.has(volume.name);
}

/** @throws SwarmError `failed_precondition` (Docker status 409) if a service is, or may be, bound to the volume. */
export async function assertUnbound(context: DockerApiContext, name: string): Promise<void> {
  const volume = (await context.engine.volumes.list()).find((candidate) => candidate.name === name);
  // The engine reports these two cases with Docker's errors.
  if (volume === undefined || volume.usedBy.length > 0) {
    return;
  }
  const reason = describeBinding(volume, await readBindings(context));
  if (reason !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `remove ${name}: ${reason}, or delete the data with "docker volume rm --force" or "swarm volume rm --force"`,
      { details: { dockerStatus: 409 } },
    );
  }
}

function describeBinding(volume: VolumeDetails, bindings: Bindings | undefined): string | undefined {
  if (bindings === undefined) {
    return mayBeBound(volume)
      ? 'volume may hold the data of a service, and no leader is available to check that; try again later'
      : undefined;
  }
  const services = bindings.bound?.find(({ name }) => name === volume.name)?.services;
  if (services?.length === 0) {
    return 'volume is the only copy of the data of a former service; keep it';
  }
  return services && `volume is in use by service ${services.join(', ')}; remove the service first`;
}
