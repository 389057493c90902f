import { CONFIG_DEFAULTS, compact, type DockerContainerConfigJson } from '@skep/docker-api';

import type { ContainerDetails } from '../../engine/api/container-api.ts';
import type { HealthcheckConfig } from '../../engine/api/container-config.ts';
import { createRequestOf } from './create-request.ts';
import { toObjects } from './image-json.ts';

const NANOS_PER_MS = 1e6;

/** Returns the `Config` of a container: the create request merged with the values from the image. */
export function configToDocker(details: ContainerDetails): DockerContainerConfigJson {
  const { effective, config } = details;
  const {
    HostConfig: _host,
    NetworkingConfig: _networking,
    Runtime: _runtime,
    ...requested
  } = createRequestOf(details) ?? {};
  return {
    ...CONFIG_DEFAULTS,
    Tty: config.tty ?? false,
    OpenStdin: config.openStdin ?? false,
    StdinOnce: config.stdinOnce ?? false,
    ...requested,
    Hostname: effective.hostname,
    Domainname: config.domainname ?? '',
    User: effective.user,
    Env: effective.env,
    Cmd: effective.cmd.length === 0 ? null : effective.cmd,
    Entrypoint:
      effective.entrypoint.length === 0 && config.entrypoint?.length !== 0 ? null : effective.entrypoint,
    WorkingDir: effective.workingDir,
    Labels: effective.labels,
    Image: config.image,
    ...inheritedToDocker(details),
    ...(config.stopTimeoutSeconds === undefined ? {} : { StopTimeout: config.stopTimeoutSeconds }),
  };
}

/** Returns the fields that merge container and image settings, and the legacy `MacAddress`. */
function inheritedToDocker({ config, shown }: ContainerDetails): Readonly<Record<string, unknown>> {
  return compact({
    Volumes: shown.volumes.length === 0 ? null : toObjects(shown.volumes),
    ExposedPorts: shown.exposedPorts.length === 0 ? undefined : toObjects(shown.exposedPorts),
    Healthcheck: shown.healthcheck && healthcheckToDocker(shown.healthcheck),
    StopSignal: shown.stopSignal,
    MacAddress: config.network?.attachments?.[0]?.macAddress,
  });
}

function healthcheckToDocker(check: HealthcheckConfig): DockerContainerConfigJson['Healthcheck'] {
  const nanos = (ms: number | undefined): number | undefined => ms && Math.round(ms * NANOS_PER_MS);
  return compact({
    Test: check.test.length === 0 ? undefined : [...check.test],
    Interval: nanos(check.intervalMs),
    Timeout: nanos(check.timeoutMs),
    StartPeriod: nanos(check.startPeriodMs),
    StartInterval: nanos(check.startIntervalMs),
    Retries: check.retries,
  });
}
