import { HOST_CONFIG_DEFAULTS, compact, type DockerHostConfigJson } from '@skep/docker-api';

import type { ContainerDetails } from '../../engine/api/container-api.ts';
import type { MountConfig, NamespaceConfig, ResourceConfig } from '../../engine/api/container-config.ts';
import { parseLink } from '../../engine/api/link.ts';
import { createRequestOf } from './create-request.ts';

/** Merges the create request with Docker's defaults. Limits and the restart policy have their current values. */
export function hostConfigToDocker(details: ContainerDetails): DockerHostConfigJson {
  const { config } = details;
  const { restartPolicy: restart } = config;
  const requested = createRequestOf(details)?.HostConfig;
  return {
    ...HOST_CONFIG_DEFAULTS,
    // A privileged container has no masked or read-only paths.
    ...(config.security?.privileged === true ? { MaskedPaths: null, ReadonlyPaths: null } : {}),
    ...(createRequestOf(details) === undefined
      ? hostConfigOfTask(details)
      : withRequiredFields(requested ?? {})),
    LogConfig: logConfigToDocker(config.logging),
    NetworkMode: details.networkMode,
    Links: linksToDocker(details, requested?.['Links']),
    ...namespacesToDocker(config.namespaces),
    Runtime: config.runtime ?? details.runtime,
    RestartPolicy: { Name: restart?.name ?? 'no', MaximumRetryCount: restart?.maximumRetryCount ?? 0 },
    ...limitsToDocker(config.resources ?? {}),
  };
}

/** Returns the effective namespace modes. */
function namespacesToDocker({ pid = '', ipc = 'private', cgroup = 'private' }: NamespaceConfig = {}): {
  readonly PidMode: string;
  readonly IpcMode: string;
  readonly CgroupnsMode: string;
} {
  return { PidMode: pid, IpcMode: ipc, CgroupnsMode: cgroup };
}

/** Includes the node's defaults, which the engine has applied. */
function logConfigToDocker({
  driver = 'json-file',
  options = {},
}: ContainerDetails['config']['logging'] = {}): object {
  return { Type: driver, Config: options };
}

interface RequestedHostConfig {
  readonly PortBindings?: Readonly<Record<string, readonly object[] | null>>;
  readonly Devices?: readonly object[];
  readonly ShmSize?: number;
}

/** Fills in the fields that clients read without checking that they exist. */
function withRequiredFields(requested: RequestedHostConfig): Readonly<Record<string, unknown>> {
  const { PortBindings: ports, Devices: devices } = requested;
  return {
    ...requested,
    // As in Docker, 0 selects the default.
    ShmSize: requested.ShmSize || HOST_CONFIG_DEFAULTS.ShmSize,
    ...compact({
      PortBindings:
        ports &&
        Object.fromEntries(
          Object.entries(ports).map(([port, bindings]) => [
            port,
            bindings?.map((binding) => ({ HostIp: '', HostPort: '', ...binding })) ?? null,
          ]),
        ),
      Devices: devices?.map((device) => ({
        PathOnHost: '',
        PathInContainer: '',
        CgroupPermissions: '',
        ...device,
      })),
    }),
  };
}

/** Formats links as `/target:/container/alias`, which clients parse. */
function linksToDocker(
  { name, networkMode, config }: ContainerDetails,
  requested: unknown,
): readonly string[] | null {
  // On other networks, links belong to the endpoint unless the client set them in `HostConfig`.
  const isInHostConfig = networkMode === 'bridge' || Array.isArray(requested);
  const links = isInHostConfig ? (config.network?.attachments?.[0]?.links ?? []) : [];
  return links.length === 0
    ? null
    : links.map(parseLink).map(({ target, alias }) => `/${target}:/${name}/${alias}`);
}

/** Docker's values for unset limits. */
const NO_LIMITS = {
  CpuShares: 0,
  Memory: 0,
  NanoCpus: 0,
  CgroupParent: '',
  BlkioWeight: 0,
  CpuPeriod: 0,
  CpuQuota: 0,
  CpusetCpus: '',
  CpusetMems: '',
  MemoryReservation: 0,
  MemorySwap: 0,
  MemorySwappiness: null,
  OomKillDisable: false,
  PidsLimit: null,
  Ulimits: null,
};

function limitsToDocker(resources: ResourceConfig): Readonly<Record<string, unknown>> {
  const { memoryBytes = 0, memorySwapBytes } = resources;
  return {
    ...NO_LIMITS,
    ...compact({
      CpuShares: resources.cpuShares,
      Memory: resources.memoryBytes,
      NanoCpus: resources.nanoCpus,
      CgroupParent: resources.cgroupParent,
      BlkioWeight: resources.blkioWeight,
      CpuPeriod: resources.cpuPeriodMicros,
      CpuQuota: resources.cpuQuotaMicros,
      CpusetCpus: resources.cpusetCpus,
      CpusetMems: resources.cpusetMems,
      MemoryReservation: resources.memoryReservationBytes,
      // By default, the swap allowance equals the memory limit.
      MemorySwap: memorySwapBytes ?? 2 * memoryBytes,
      MemorySwappiness: resources.memorySwappiness,
      OomKillDisable: resources.oomKillDisable,
      PidsLimit: resources.pidsLimit,
      Ulimits: resources.ulimits?.map(({ name, soft, hard }) => ({ Name: name, Soft: soft, Hard: hard })),
    }),
  };
}

/** Returns the non-default fields of a container that was not created through this API, such as a task's. */
function hostConfigOfTask({ config }: ContainerDetails): Readonly<Record<string, unknown>> {
  const { security = {}, network = {}, namespaces = {}, resources = {} } = config;
  return compact({
    AutoRemove: config.autoRemove,
    Mounts: config.mounts?.map(mountToDocker),
    CapAdd: security.capAdd,
    CapDrop: security.capDrop,
    Privileged: security.privileged,
    SecurityOpt: security.options,
    GroupAdd: security.groupAdd,
    ReadonlyRootfs: config.readOnlyRootfs,
    Dns: network.dns?.nameservers,
    DnsSearch: network.dns?.searches,
    DnsOptions: network.dns?.options,
    ExtraHosts: network.extraHosts,
    Sysctls: network.sysctls,
    UTSMode: namespaces.uts,
    UsernsMode: namespaces.user,
    Init: config.init,
    ShmSize: resources.shmBytes,
    OomScoreAdj: resources.oomScoreAdj,
    DeviceCgroupRules: resources.deviceCgroupRules,
    Devices: resources.devices?.map(({ pathOnHost, pathInContainer = pathOnHost, permissions = 'rwm' }) => ({
      PathOnHost: pathOnHost,
      PathInContainer: pathInContainer,
      CgroupPermissions: permissions,
    })),
  });
}

function mountToDocker(mount: MountConfig): Readonly<Record<string, unknown>> {
  return {
    Type: mount.type,
    ...(mount.type === 'tmpfs' || mount.source === undefined ? {} : { Source: mount.source }),
    Target: mount.target,
    ...(mount.readOnly === true ? { ReadOnly: true } : {}),
  };
}
