import type { DocumentPath } from '../diagnostics/diagnostics.ts';

/** Maps the fields of a service spec to their Compose keys. The longest matching prefix wins. */
const SOURCES: readonly (readonly [spec: string, source: string])[] = [
  ['mode', 'deploy.replicas'],
  ['update', 'deploy.update_config'],
  ['rollback', 'deploy.rollback_config'],
  ['endpoint.ports', 'ports'],
  ['labels', 'deploy.labels'],
  ['task.container.image', 'image'],
  ['task.container.labels', 'labels'],
  ['task.container.command', 'entrypoint'],
  ['task.container.args', 'command'],
  ['task.container.hostname', 'hostname'],
  ['task.container.env', 'environment'],
  ['task.container.dir', 'working_dir'],
  ['task.container.user', 'user'],
  ['task.container.groups', 'group_add'],
  ['task.container.stopSignal', 'stop_signal'],
  ['task.container.stopGracePeriodNs', 'stop_grace_period'],
  ['task.container.healthcheck', 'healthcheck'],
  ['task.container.mounts', 'volumes'],
  ['task.container.imageMounts', 'volumes'],
  ['task.container.hosts', 'extra_hosts'],
  ['task.container.dns', 'dns'],
  ['task.container.secrets', 'secrets'],
  ['task.container.configs', 'configs'],
  ['task.container.sysctls', 'sysctls'],
  ['task.container.capabilityAdd', 'cap_add'],
  ['task.container.capabilityDrop', 'cap_drop'],
  ['task.container.ulimits', 'ulimits'],
  ['task.container.privileges', 'security_opt'],
  ['task.container.domainname', 'domainname'],
  ['task.container.hostAccess.privileged', 'privileged'],
  ['task.container.hostAccess.devices', 'devices'],
  ['task.container.hostAccess.deviceRules', 'device_cgroup_rules'],
  ['task.container.hostAccess.gpus', 'gpus'],
  ['task.container.hostAccess.cgroupParent', 'cgroup_parent'],
  ['task.container.hostAccess.pidMode', 'pid'],
  ['task.container.hostAccess.ipcMode', 'ipc'],
  ['task.container.hostAccess.utsMode', 'uts'],
  ['task.container.hostAccess.cgroupMode', 'cgroup'],
  ['task.container.hostAccess.usernsMode', 'userns_mode'],
  ['task.container.hostAccess.appArmorProfile', 'security_opt'],
  ['task.container.hostAccess.systemPaths', 'security_opt'],
  ['task.container.tuning.cpuShares', 'cpu_shares'],
  ['task.container.tuning.cpuset', 'cpuset'],
  ['task.container.tuning.cpuPeriodMicros', 'cpu_period'],
  ['task.container.tuning.cpuQuotaMicros', 'cpu_quota'],
  ['task.container.tuning.memorySwapBytes', 'memswap_limit'],
  ['task.container.tuning.memorySwappiness', 'mem_swappiness'],
  ['task.container.tuning.oomScoreAdj', 'oom_score_adj'],
  ['task.container.tuning.blkioWeight', 'blkio_config.weight'],
  ['task.container.tuning.diskLimits', 'blkio_config'],
  ['task.container.hooks.preStart', 'pre_start'],
  ['task.container.hooks.postStart', 'post_start'],
  ['task.container.hooks.preStop', 'pre_stop'],
  ['task.resources.limits', 'deploy.resources.limits'],
  ['task.resources.reservations', 'deploy.resources.reservations'],
  ['task.restart', 'deploy.restart_policy'],
  ['task.placement', 'deploy.placement'],
  ['task.networks', 'networks'],
  ['task.logDriver', 'logging'],
];

/** Returns the path in a Compose service that a spec field came from. */
export function sourceOf(field: DocumentPath): DocumentPath {
  const path = field.join('.');
  const [spec, source] =
    SOURCES.filter(([prefix]) => path === prefix || path.startsWith(`${prefix}.`)).sort(
      ([a], [b]) => b.length - a.length,
    )[0] ?? [];
  if (spec === undefined || source === undefined) {
    return [];
  }
  const next = field[spec.split('.').length];
  return [...source.split('.'), ...(typeof next === 'number' ? [next] : [])];
}
