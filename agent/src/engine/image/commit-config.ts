import type { ImageConfig } from '@skep/oci';

import type { CommitConfig } from '../api/image-api.ts';
import type { ContainerRecord } from '../state/container-record.ts';
import { inheritEnvironment, inheritHealthcheck } from '../state/effective-config.ts';

const HEALTHCHECK_UNSET = { intervalMs: 0, timeoutMs: 0, startPeriodMs: 0, startIntervalMs: 0, retries: 0 };

/** The configuration of a committed image: the request's values override the container's, which override the image's. */
export function commitConfig(
  image: ImageConfig,
  { config, effective }: Pick<ContainerRecord, 'config' | 'effective'>,
  requested: CommitConfig = {},
): ImageConfig {
  const { cmd, entrypoint, workingDir, user, exposedPorts, labels, env } = effective;
  const { stopSignal = image.stopSignal } = config;
  const inherited = { cmd, entrypoint, workingDir, user, stopSignal };
  return {
    ...image,
    ...inherited,
    // A new entrypoint discards the inherited command.
    ...((requested.entrypoint ?? []).length > 0 ? { cmd: [] } : {}),
    ...requested,
    env: inheritEnvironment(requested.env ?? [], env),
    labels: { ...labels, ...requested.labels },
    exposedPorts: union(exposedPorts, requested.exposedPorts),
    volumes: union(image.volumes, config.anonymousVolumes, requested.volumes),
    healthcheck: overrideHealthcheck(
      requested.healthcheck,
      overrideHealthcheck(config.healthcheck, image.healthcheck),
    ),
  };
}

function overrideHealthcheck(
  override: CommitConfig['healthcheck'],
  base: ImageConfig['healthcheck'],
): ImageConfig['healthcheck'] {
  const check = inheritHealthcheck(override, base);
  return check === undefined ? undefined : { ...HEALTHCHECK_UNSET, ...check };
}

function union(...lists: readonly (readonly string[] | undefined)[]): readonly string[] {
  return [...new Set(lists.flatMap((list) => list ?? []))].sort();
}
