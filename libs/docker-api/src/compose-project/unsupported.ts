import { orOmit } from '../body.ts';
import { DockerHostConfig } from '../container-create.ts';
import { composeLabel } from './inspect.ts';
import type { ProjectService } from './project-service.ts';

/** The fields of `HostConfig` that only tune a container and have no equivalent, with their Compose names. */
const IGNORED: Readonly<Record<string, string>> = {
  Annotations: 'annotations',
  AutoRemove: 'automatic removal',
  BlkioWeightDevice: 'blkio_config.weight_device',
  ContainerIDFile: 'a container ID file',
  CpuCount: 'cpu_count',
  CpuPercent: 'cpu_percent',
  CpusetMems: 'a set of memory nodes',
  IOMaximumBandwidth: 'a maximum I/O bandwidth',
  IOMaximumIOps: 'a maximum I/O rate',
  KernelMemory: 'a kernel memory limit',
  KernelMemoryTCP: 'a kernel TCP memory limit',
  StorageOpt: 'storage_opt',
};

const DEFAULT_RUNTIMES = new Set(['runc', 'crun', 'io.containerd.runc.v2']);

/** Reports the settings and states that a service spec has no field for. */
export function reportUnsupported({ container, running, report }: ProjectService): void {
  const { HostConfig: host, Config: config } = container;
  for (const [field, value] of Object.entries(host)) {
    const setting = IGNORED[field] ?? (field in DockerHostConfig.shape ? undefined : `HostConfig.${field}`);
    if (setting !== undefined && orOmit(value) !== undefined) {
      report.difference(`uses ${setting}, which is not supported; check that the service works without it`);
    }
  }
  if (host.CpuRealtimeRuntime !== undefined || host.CpuRealtimePeriod !== undefined) {
    report.blocker(
      'uses real-time scheduling, which is not supported; remove cpu_rt_runtime and cpu_rt_period',
    );
  }
  if (host.Runtime !== undefined && !DEFAULT_RUNTIMES.has(host.Runtime)) {
    const remedy = host.Runtime === 'nvidia' ? 'replace runtime with gpus' : 'remove runtime';
    report.blocker(`uses the runtime ${host.Runtime}, which is not supported; ${remedy}`);
  }
  if (host.NetworkMode === 'host' && host.UTSMode !== 'host') {
    report.difference(
      `uses the host network and will have its node's hostname; set hostname if it must be ${config.Hostname ?? 'fixed'}`,
    );
  }
  if (running.some(({ State }) => State.Paused)) {
    report.difference('is paused and will run again; stop it first to keep it at 0 replicas');
  }
  const versions = running.map((replica) => `${replica.Image} ${composeLabel(replica, 'config-hash') ?? ''}`);
  if (new Set(versions).size > 1) {
    report.difference(
      `has replicas with different settings, and all will get those of ${container.Name}; run docker compose up first to apply the current file`,
    );
  }
}
