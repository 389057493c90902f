import { defined } from '@skep/kernel';
import type { ContainerSpec, Task } from '@skep/model';

import type {
  DeviceMapping,
  GpuRequest,
  NamespaceConfig,
  ResourceConfig,
  SecurityConfig,
} from '../../engine/api/container-config.ts';

/** Returns the limits, weights and devices of a task's container. */
export function toResources(task: Task): ResourceConfig {
  const { limits, reservations } = task.spec.resources ?? {};
  const { ulimits, tuning = {}, hostAccess = {} } = task.spec.container;
  const orAbsent = (value: number | undefined): number | undefined => (value === 0 ? undefined : value);
  return defined<ResourceConfig>({
    memoryBytes: orAbsent(limits?.memoryBytes),
    nanoCpus: orAbsent(limits?.nanoCpus),
    pidsLimit: orAbsent(limits?.pids),
    memoryReservationBytes: orAbsent(reservations?.memoryBytes),
    ulimits,
    cpuShares: tuning.cpuShares,
    cpusetCpus: tuning.cpuset,
    cpuPeriodMicros: tuning.cpuPeriodMicros,
    cpuQuotaMicros: tuning.cpuQuotaMicros,
    memorySwapBytes: tuning.memorySwapBytes,
    memorySwappiness: tuning.memorySwappiness,
    oomScoreAdj: tuning.oomScoreAdj,
    oomKillDisable: tuning.oomKillDisable,
    blkioWeight: tuning.blkioWeight,
    blockIoLimits: tuning.diskLimits,
    devices: hostAccess.devices?.map(({ hostPath, containerPath, permissions }): DeviceMapping => ({
      pathOnHost: hostPath,
      pathInContainer: containerPath,
      permissions,
    })),
    gpus: hostAccess.gpus?.map((gpu) => defined<GpuRequest>(gpu)),
    deviceCgroupRules: hostAccess.deviceRules,
    cgroupParent: hostAccess.cgroupParent,
  });
}

function toSecurityOptions({ privileges = {}, hostAccess = {} }: ContainerSpec): string[] {
  const options: string[] = [];
  if (privileges.noNewPrivileges === true) {
    options.push('no-new-privileges');
  }
  if (privileges.appArmor?.mode === 'disabled') {
    options.push('apparmor=unconfined');
  } else if (hostAccess.appArmorProfile !== undefined) {
    options.push(`apparmor=${hostAccess.appArmorProfile}`);
  }
  if (hostAccess.systemPaths !== undefined) {
    options.push('systempaths=unconfined');
  }
  if (privileges.seccomp?.mode === 'unconfined') {
    options.push('seccomp=unconfined');
  }
  if (privileges.seccomp?.mode === 'custom') {
    options.push(`seccomp=${privileges.seccomp.profile ?? ''}`);
  }
  return options;
}

export function toSecurity(container: ContainerSpec): SecurityConfig {
  const options = toSecurityOptions(container);
  return defined<SecurityConfig>({
    privileged: container.hostAccess?.privileged,
    capAdd: container.capabilityAdd,
    capDrop: container.capabilityDrop,
    groupAdd: container.groups,
    options: options.length === 0 ? undefined : options,
  });
}

/** Returns the host namespaces that a container shares, or undefined if it shares none. */
export function toNamespaces({ hostAccess = {} }: ContainerSpec): NamespaceConfig | undefined {
  const namespaces = defined<NamespaceConfig>({
    pid: hostAccess.pidMode,
    ipc: hostAccess.ipcMode,
    uts: hostAccess.utsMode,
    user: hostAccess.usernsMode,
    cgroup: hostAccess.cgroupMode,
  });
  return Object.keys(namespaces).length === 0 ? undefined : namespaces;
}
