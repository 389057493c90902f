import { defined } from '@skep/kernel';
import type { ContainerSpec, DeviceAccess, DiskLimit, GpuRequest, PreStartStep } from '@skep/model';

import { DISK_LIMITS } from '../specs/tuning.ts';
import { formatSize } from './format.ts';

/** Returns the service keys for host access, cgroup tuning and lifecycle hooks. */
export function exportRuntime({ hostAccess = {}, tuning = {}, hooks = {} }: ContainerSpec): object {
  return defined({
    privileged: hostAccess.privileged,
    devices: hostAccess.devices?.map(exportDevice),
    gpus: hostAccess.gpus?.map(exportGpu),
    device_cgroup_rules: hostAccess.deviceRules,
    pid: hostAccess.pidMode,
    ipc: hostAccess.ipcMode,
    uts: hostAccess.utsMode,
    cgroup: hostAccess.cgroupMode,
    userns_mode: hostAccess.usernsMode,
    cgroup_parent: hostAccess.cgroupParent,
    cpu_shares: tuning.cpuShares,
    cpuset: tuning.cpuset,
    cpu_period: tuning.cpuPeriodMicros,
    cpu_quota: tuning.cpuQuotaMicros,
    memswap_limit: formatSize(tuning.memorySwapBytes),
    mem_swappiness: tuning.memorySwappiness,
    oom_score_adj: tuning.oomScoreAdj,
    oom_kill_disable: tuning.oomKillDisable,
    blkio_config: exportBlockIo(tuning),
    pre_start: hooks.preStart?.map(exportHook),
    post_start: hooks.postStart?.map(exportHook),
    pre_stop: hooks.preStop?.map(exportHook),
  });
}

/** Uses the short syntax only if it is equivalent. It cannot express a path with colons. */
function exportDevice({ hostPath, containerPath, permissions }: DeviceAccess): string | object {
  const isShort = containerPath === hostPath && permissions === 'rwm' && !hostPath.includes(':');
  return isShort ? hostPath : { source: hostPath, target: containerPath, permissions };
}

function exportGpu({ driver, count, ids }: GpuRequest): object {
  return defined({ driver, count: count ?? (ids === undefined ? 'all' : undefined), device_ids: ids });
}

function exportBlockIo({
  blkioWeight,
  diskLimits = [],
}: NonNullable<ContainerSpec['tuning']>): object | undefined {
  const limitsOf = (kind: DiskLimit['kind']): object[] | undefined => {
    const matching = diskLimits.filter((limit) => limit.kind === kind);
    return matching.length === 0
      ? undefined
      : matching.map(({ path, perSecond }) => ({ path, rate: perSecond }));
  };
  const limits = Object.fromEntries(DISK_LIMITS.map(([key, kind]) => [key, limitsOf(kind)]));
  const section = defined({ weight: blkioWeight, ...limits });
  return Object.keys(section).length === 0 ? undefined : section;
}

function exportHook({ command, user, privileged, workingDir, env, image, perReplica }: PreStartStep): object {
  return defined({
    image,
    command,
    user,
    privileged,
    working_dir: workingDir,
    environment: env,
    per_replica: perReplica,
  });
}
