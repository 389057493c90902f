import {
  differs,
  fields,
  filters,
  honoured,
  noEffect,
  query,
  rejected,
  rejectedLater,
  served,
  under,
  unserved,
  type Entry,
} from './rows.ts';
import { HEALTHCHECK, MOUNT, NETWORK_ENDPOINT, WINDOWS_ONLY } from './shared-fields.ts';

const DISK_LIMITS = 'BlkioDeviceReadBps BlkioDeviceWriteBps BlkioDeviceReadIOps BlkioDeviceWriteIOps';

const UPDATABLE = fields(
  `CpuShares CpuPeriod CpuQuota NanoCpus CpusetCpus CpusetMems Memory MemoryReservation MemorySwap
   BlkioWeight PidsLimit`,
  under('RestartPolicy', 'Name MaximumRetryCount'),
  rejected('CpuRealtimePeriod CpuRealtimeRuntime', 'use CpuPeriod and CpuQuota'),
  noEffect('CpuCount CpuPercent', WINDOWS_ONLY),
  noEffect('KernelMemoryTCP', 'deprecated; cgroup v2 has no such limit'),
);

const HOST_CONFIG = fields(
  `Annotations AutoRemove Binds CapAdd CapDrop CgroupParent CgroupnsMode ConsoleSize DeviceCgroupRules
   ExtraHosts GroupAdd Init IpcMode Links MaskedPaths MemorySwappiness NetworkMode
   OomKillDisable OomScoreAdj PidMode Privileged PublishAllPorts ReadonlyPaths ReadonlyRootfs Runtime
   SecurityOpt ShmSize Sysctls Tmpfs UTSMode UsernsMode VolumeDriver VolumesFrom`,
  honoured('Dns DnsOptions DnsSearch', 'except in the network modes `host` and `none`'),
  UPDATABLE,
  rejected('BlkioWeightDevice', 'use BlkioWeight, or a rate limit for the device'),
  rejected('IOMaximumIOps IOMaximumBandwidth', 'it requires Windows; use a rate limit for the device'),
  rejected(
    'StorageOpt',
    'the overlay2 storage driver has no quotas; use a volume or a tmpfs with a size limit',
  ),
  rejectedLater('Isolation=process Isolation=hyperv', WINDOWS_ONLY),
  noEffect('ContainerIDFile', 'the client writes the file'),
  noEffect('Cgroup', 'never read'),
  under(DISK_LIMITS.replaceAll(/\w+/g, '$&[]'), 'Path Rate'),
  under('Devices[]', 'PathOnHost PathInContainer CgroupPermissions'),
  under(
    'DeviceRequests[]',
    'Driver Count DeviceIDs Capabilities',
    noEffect('Options', 'no driver reads them'),
  ),
  under('LogConfig', 'Type Config'),
  under('Mounts[]', MOUNT, under('ImageOptions', 'Subpath')),
  under('PortBindings.*[]', 'HostIp HostPort'),
  under('Ulimits[]', 'Name Soft Hard'),
);

export const CONTAINERS: readonly Entry[] = [
  served(
    'GET /containers/json',
    query('all limit size'),
    filters(
      'ancestor before exited expose health id is-task label name network publish since status volume',
      noEffect('isolation', WINDOWS_ONLY),
    ),
  ),
  served(
    'POST /containers/create',
    query('name platform'),
    honoured('Runtime', 'without `HostConfig`'),
    `Cmd Domainname Entrypoint Env ExposedPorts Hostname Image Labels MacAddress NetworkDisabled OpenStdin
     Shell StdinOnce StopSignal StopTimeout Tty User Volumes WorkingDir`,
    noEffect('AttachStdin AttachStdout AttachStderr OnBuild', 'only returned by inspect'),
    noEffect('ArgsEscaped', WINDOWS_ONLY),
    HEALTHCHECK,
    under('HostConfig', HOST_CONFIG),
    under('NetworkingConfig.EndpointsConfig.*', NETWORK_ENDPOINT),
  ),
  served(
    'POST /containers/{name}/update',
    UPDATABLE,
    'MemorySwappiness OomKillDisable',
    differs(
      'Devices DeviceCgroupRules DeviceRequests Ulimits',
      'applied at the next start; Docker ignores them',
    ),
    noEffect('BlkioWeightDevice CgroupParent Init IOMaximumIOps IOMaximumBandwidth', 'fixed at creation'),
    rejected(DISK_LIMITS, 'recreate the container to change its device I/O limits'),
  ),
  served('GET /containers/{name}/json', query('size')),
  served('GET /containers/{name}/top', query('ps_args')),
  served('GET /containers/{name}/logs', query('follow stdout stderr since until timestamps tail details')),
  served('GET /containers/{name}/stats', query('stream one-shot')),
  served(
    'POST /containers/{name}/start',
    query(
      noEffect('detachKeys', 'the attach request sets the keys'),
      rejected('checkpoint checkpoint-dir', 'start the container without a checkpoint'),
    ),
  ),
  served('POST /containers/{name}/stop, POST /containers/{name}/restart', query('signal t')),
  served('POST /containers/{name}/kill', query('signal')),
  served('POST /containers/{name}/rename', query('name')),
  served('POST /containers/{name}/attach', query('detachKeys logs stream stdin stdout stderr')),
  served('POST /containers/{name}/wait', query('condition')),
  served('DELETE /containers/{name}', query('v force link')),
  served('DELETE /containers/{name}/{alias}', query('link')),
  served('HEAD /containers/{name}/archive, GET /containers/{name}/archive', query('path')),
  served('PUT /containers/{name}/archive', query('path noOverwriteDirNonDir copyUIDGID')),
  served('POST /containers/prune', filters('until label label!')),
  served(
    'POST /containers/{name}/exec',
    'AttachStdin AttachStdout AttachStderr Cmd DetachKeys Env Privileged Tty User WorkingDir',
    honoured('ConsoleSize', 'with crun, the command can start a moment before the size is set'),
  ),
  served('POST /exec/{id}/start', 'Detach Tty ConsoleSize'),
  served('POST /containers/{name}/resize, POST /exec/{id}/resize', query('h w')),
  served(`GET /containers/{name}/changes, GET /containers/{name}/export, POST /containers/{name}/pause,
    POST /containers/{name}/unpause, GET /exec/{id}/json`),
  unserved(
    'GET /containers/{name}/attach/ws',
    'attaching over a WebSocket is not supported; use POST /containers/{id}/attach',
  ),
  unserved(
    `GET /containers/{name}/checkpoints, POST /containers/{name}/checkpoints,
     DELETE /containers/{name}/checkpoints/{checkpoint}`,
    'checkpoints are not supported',
  ),
];
