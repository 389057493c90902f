import { orOmit, type ApiVersion, type DockerContainerCreate, type DockerHostConfig } from '@skep/docker-api';
import { SwarmError, defined } from '@skep/kernel';

import type {
  ContainerConfig,
  HealthcheckConfig,
  NamespaceConfig,
  SecurityConfig,
} from '../../engine/api/container-config.ts';
import { checkCreate } from './create-checks.ts';
import { mountsOf } from './mount-config.ts';
import { networkConfigOf } from './network-config.ts';
import { checkExposed } from './port.ts';
import { resourcesOf, restartPolicyOf } from './resource-config.ts';

const NAME_PATTERN = /^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/;
const NANOS_PER_MS = 1e6;

/** @throws SwarmError `invalid_argument` with Docker's message. */
export function checkContainerName(name: string): string {
  const bare = name.startsWith('/') ? name.slice(1) : name;
  if (!NAME_PATTERN.test(bare) || bare.length > 255) {
    throw new SwarmError(
      'invalid_argument',
      `Invalid container name (${name}), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed`,
    );
  }
  return bare;
}

export interface ContainerCreateOptions {
  readonly name?: string | undefined;
  readonly platform?: string | undefined;
  /** API version of the request. Defaults to the latest. */
  readonly version?: ApiVersion;
  /** The raw request body, which inspect returns. */
  readonly echo: unknown;
}

/** Converts a create request. @throws SwarmError `invalid_argument` or `unimplemented` that names the field. */
export function containerConfigOf(
  body: DockerContainerCreate,
  options: ContainerCreateOptions,
): ContainerConfig {
  const host = body.HostConfig ?? {};
  checkIsolation(host);
  checkCreate(body);
  if (orOmit(body.Image) === undefined) {
    throw new SwarmError('invalid_argument', 'no image specified: Image is required');
  }
  return defined<ContainerConfig>({
    image: body.Image ?? '',
    name: options.name === undefined ? undefined : checkContainerName(options.name),
    platform: options.platform,
    cmd: body.Cmd,
    entrypoint: body.Entrypoint,
    shell: body.Shell,
    consoleSize: consoleSizeOf(host),
    env: body.Env,
    labels: body.Labels,
    user: orOmit(body.User),
    workingDir: orOmit(body.WorkingDir),
    hostname: orOmit(body.Hostname),
    domainname: orOmit(body.Domainname),
    tty: body.Tty,
    openStdin: body.OpenStdin,
    stdinOnce: body.StdinOnce,
    stopSignal: orOmit(body.StopSignal),
    stopTimeoutSeconds: body.StopTimeout,
    exposedPorts: body.ExposedPorts && checkExposed(Object.keys(body.ExposedPorts)),
    healthcheck: body.Healthcheck && healthcheckOf(body.Healthcheck),
    mounts: orOmit(mountsOf(host, options.version)),
    anonymousVolumes: body.Volumes && Object.keys(body.Volumes),
    volumeDriver: orOmit(host.VolumeDriver),
    restartPolicy: restartPolicyOf(host.RestartPolicy),
    autoRemove: host.AutoRemove,
    resources: resourcesOf(host),
    security: securityOf(host),
    network: networkConfigOf(body),
    namespaces: namespacesOf(host),
    logging: host.LogConfig && {
      ...(host.LogConfig.Type ? { driver: host.LogConfig.Type } : {}),
      ...(host.LogConfig.Config === undefined ? {} : { options: host.LogConfig.Config }),
    },
    init: host.Init,
    readOnlyRootfs: host.ReadonlyRootfs,
    runtime: orOmit((body.HostConfig ?? body).Runtime),
    annotations: host.Annotations,
    echo: options.echo,
  });
}

function consoleSizeOf({
  ConsoleSize: [height = 0, width = 0] = [],
}: DockerHostConfig): ContainerConfig['consoleSize'] {
  return [height, width].every((size) => size > 0 && size <= 65_535) ? { height, width } : undefined;
}

function checkIsolation(host: DockerHostConfig): void {
  if (host.Isolation !== undefined && host.Isolation !== '' && host.Isolation !== 'default') {
    throw new SwarmError(
      'invalid_argument',
      `Invalid isolation: "${host.Isolation}" - linux only supports 'default'`,
    );
  }
}

/** Converts and validates the `Healthcheck` of a request. */
export function healthcheckOf(check: NonNullable<DockerContainerCreate['Healthcheck']>): HealthcheckConfig {
  const ms = (nanos: number | undefined): number | undefined =>
    nanos === undefined || nanos === 0 ? undefined : nanos / NANOS_PER_MS;
  const times = {
    intervalMs: ms(check.Interval),
    timeoutMs: ms(check.Timeout),
    startPeriodMs: ms(check.StartPeriod),
    startIntervalMs: ms(check.StartInterval),
    retries: orOmit(check.Retries),
  };
  for (const [field, value] of Object.entries(times)) {
    if (value !== undefined && (value < 0 || (field.endsWith('Ms') && value < 1))) {
      const name = `${field.charAt(0).toUpperCase()}${field.slice(1).replace(/Ms$/, '')}`;
      throw new SwarmError(
        'invalid_argument',
        `${name} in Healthcheck cannot be ${field === 'retries' ? 'negative' : 'less than 1ms'}`,
      );
    }
  }
  return defined({ test: check.Test ?? [], ...times });
}

function securityOf(host: DockerHostConfig): SecurityConfig {
  return defined({
    privileged: host.Privileged,
    capAdd: host.CapAdd,
    capDrop: host.CapDrop,
    options: host.SecurityOpt,
    groupAdd: host.GroupAdd,
    maskedPaths: host.MaskedPaths,
    readonlyPaths: host.ReadonlyPaths,
  });
}

function namespacesOf(host: DockerHostConfig): NamespaceConfig {
  const cgroup = orOmit(host.CgroupnsMode);
  if (cgroup !== undefined && cgroup !== 'host' && cgroup !== 'private') {
    throw new SwarmError('invalid_argument', `invalid cgroup namespace mode: ${cgroup}`);
  }
  return {
    ...(host.PidMode ? { pid: host.PidMode } : {}),
    ...(host.IpcMode ? { ipc: host.IpcMode } : {}),
    ...(host.UTSMode ? { uts: host.UTSMode } : {}),
    ...(host.UsernsMode ? { user: host.UsernsMode } : {}),
    ...(cgroup === undefined ? {} : { cgroup }),
  };
}
