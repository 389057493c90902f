import { orOmit, type DockerContainerUpdate, type DockerHostConfig } from '@skep/docker-api';
import { SwarmError, defined } from '@skep/kernel';

import type {
  BlockIoLimit,
  ContainerUpdate,
  DeviceMapping,
  GpuRequest,
  ResourceConfig,
  RestartPolicy,
} from '../../engine/api/container-config.ts';

/** Converts the resource limits of a create or update request. Docker uses zero for "not set". */
export function resourcesOf(host: DockerHostConfig): ResourceConfig {
  const pids = host.PidsLimit;
  const resources = {
    memoryBytes: orOmit(host.Memory),
    memorySwapBytes: orOmit(host.MemorySwap),
    memoryReservationBytes: orOmit(host.MemoryReservation),
    memorySwappiness: host.MemorySwappiness === -1 ? undefined : host.MemorySwappiness,
    oomKillDisable: orOmit(host.OomKillDisable),
    oomScoreAdj: orOmit(host.OomScoreAdj),
    nanoCpus: orOmit(host.NanoCpus),
    cpuShares: orOmit(host.CpuShares),
    cpuPeriodMicros: orOmit(host.CpuPeriod),
    cpuQuotaMicros: orOmit(host.CpuQuota),
    cpusetCpus: orOmit(host.CpusetCpus),
    cpusetMems: orOmit(host.CpusetMems),
    pidsLimit: pids === undefined || pids <= 0 ? undefined : pids,
    shmBytes: orOmit(host.ShmSize),
    blkioWeight: orOmit(host.BlkioWeight),
    blockIoLimits: orOmit(blockIoLimitsOf(host)),
    ulimits: host.Ulimits?.map(({ Name, Soft, Hard }) => ({
      name: Name ?? '',
      soft: Soft ?? 0,
      hard: Hard ?? 0,
    })),
    devices: host.Devices?.map(deviceOf),
    gpus: orOmit(host.DeviceRequests?.map(gpuOf)),
    deviceCgroupRules: orOmit(host.DeviceCgroupRules),
    cgroupParent: orOmit(host.CgroupParent),
  };
  return defined(resources);
}

/** Merges Docker's four lists. A rate of 0 means no limit. */
function blockIoLimitsOf(host: DockerHostConfig): readonly BlockIoLimit[] {
  const lists = {
    readBytes: host.BlkioDeviceReadBps,
    writeBytes: host.BlkioDeviceWriteBps,
    readOperations: host.BlkioDeviceReadIOps,
    writeOperations: host.BlkioDeviceWriteIOps,
  } as const;
  return (Object.keys(lists) as (keyof typeof lists)[]).flatMap((kind) =>
    (lists[kind] ?? [])
      .filter(({ Rate }) => Rate > 0)
      .map(({ Path, Rate }) => ({ kind, path: Path, perSecond: Rate })),
  );
}

function deviceOf(device: NonNullable<DockerHostConfig['Devices']>[number]): DeviceMapping {
  return {
    pathOnHost: device.PathOnHost ?? '',
    ...(device.PathInContainer ? { pathInContainer: device.PathInContainer } : {}),
    ...(device.CgroupPermissions ? { permissions: device.CgroupPermissions } : {}),
  };
}

/** Only GPU and CDI requests are supported. Others fail with Docker's message for a missing driver. */
function gpuOf(request: NonNullable<DockerHostConfig['DeviceRequests']>[number]): GpuRequest {
  const {
    Driver: driver = '',
    Count: count = 0,
    DeviceIDs: ids = [],
    Capabilities: capabilitySets = [],
  } = request;
  if (driver !== 'cdi' && !capabilitySets.some((set) => set.includes('gpu'))) {
    const capabilities = capabilitySets.map((set) => `[${set.join(' ')}]`).join(' ');
    throw new SwarmError(
      'invalid_argument',
      `could not select device driver "${driver}" with capabilities: [${capabilities}]`,
    );
  }
  return defined<GpuRequest>({
    driver: driver === '' ? undefined : driver,
    count: count > 0 ? count : undefined,
    ids: ids.length === 0 ? undefined : ids,
  });
}

/** @throws SwarmError `invalid_argument` when a retry count does not fit the policy. */
export function restartPolicyOf(policy: DockerHostConfig['RestartPolicy']): RestartPolicy | undefined {
  if (policy === undefined) {
    return undefined;
  }
  const name = orOmit(policy.Name) ?? 'no';
  const count = policy.MaximumRetryCount ?? 0;
  if (count !== 0 && name !== 'on-failure') {
    throw new SwarmError(
      'invalid_argument',
      `invalid restart policy: maximum retry count cannot be used with restart policy '${name}'`,
    );
  }
  if (count < 0) {
    throw new SwarmError(
      'invalid_argument',
      'invalid restart policy: maximum retry count cannot be negative',
    );
  }
  return { name, maximumRetryCount: count };
}

/** Converts an update request. A `PidsLimit` of 0 or -1 removes the limit. */
export function containerUpdateOf(body: DockerContainerUpdate): ContainerUpdate {
  // As in Docker, a container stays in its cgroup.
  const { cgroupParent: _parent, ...resources } = resourcesOf(body);
  const restartPolicy = body.RestartPolicy?.Name ? restartPolicyOf(body.RestartPolicy) : undefined;
  return defined({
    resources:
      body.PidsLimit !== undefined && body.PidsLimit <= 0 ? { ...resources, pidsLimit: 0 } : resources,
    restartPolicy,
  });
}
