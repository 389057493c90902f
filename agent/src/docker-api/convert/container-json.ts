import {
  ZERO_TIME,
  formatTimeMs,
  type DockerContainerInspect,
  type DockerContainerState,
  type DockerContainerSummary,
  type DockerMountPoint,
} from '@skep/docker-api';
import { defined } from '@skep/kernel';

import type {
  ContainerDetails,
  ContainerState,
  ContainerSummary,
  HealthState,
  MountPoint,
} from '../../engine/api/container-api.ts';
import { configToDocker } from './container-config-json.ts';
import { hostConfigToDocker } from './host-config-json.ts';
import { humanDuration } from './human-duration.ts';
import { networkSettingsOf, networksToDocker, portsOf } from './network-json.ts';

export function mountPointToDocker(mount: MountPoint): DockerMountPoint {
  return defined({
    Type: mount.type,
    Name: mount.name,
    Source: mount.source,
    Destination: mount.destination,
    Driver: mount.driver,
    Mode: mount.modeText ?? '',
    RW: !mount.isReadOnly,
    Propagation: mount.propagation,
  });
}

/** Formats a status such as `Up 5 minutes (healthy)`, `Exited (0) 2 hours ago` or `Created`. */
export function formatStatus(state: ContainerState, nowMs: number): string {
  const since = (timeMs: number): string => humanDuration(Math.max(0, nowMs - timeMs));
  switch (state.status) {
    case 'running':
      return `Up ${since(state.startedAtMs)}${healthSuffix(state.health)}`;
    case 'paused':
      return `Up ${since(state.startedAtMs)} (Paused)`;
    case 'restarting':
      return `Restarting (${String(state.exitCode)}) ${since(state.finishedAtMs)} ago`;
    case 'removing':
      return 'Removal In Progress';
    case 'dead':
      return 'Dead';
    case 'created':
      return 'Created';
    case 'exited':
      return state.finishedAtMs === 0
        ? 'Created'
        : `Exited (${String(state.exitCode)}) ${since(state.finishedAtMs)} ago`;
  }
}

function healthSuffix(health: HealthState | undefined): string {
  if (health === undefined || health.status === 'none') {
    return '';
  }
  return health.status === 'starting' ? ' (health: starting)' : ` (${health.status})`;
}

/** Formats the command for a container list. Arguments with spaces are quoted. */
function commandLine(command: readonly string[]): string {
  return command
    .map((arg, index) => (index > 0 && arg.includes(' ') ? `'${arg}'` : arg))
    .join(' ')
    .trim();
}

export function containerSummaryToDocker(summary: ContainerSummary, nowMs: number): DockerContainerSummary {
  return defined({
    Id: summary.id,
    Names: [`/${summary.name}`],
    Image: summary.image,
    ImageID: summary.imageId,
    Command: commandLine(summary.command),
    Created: Math.floor(summary.createdAtMs / 1000),
    Ports: portsOf(withoutStaleNetwork(summary)),
    SizeRw: summary.writableBytes,
    SizeRootFs: summary.rootfsBytes,
    Labels: summary.labels,
    State: summary.state.status,
    Status: formatStatus(summary.state, nowMs),
    HostConfig: {
      NetworkMode: summary.networkMode,
      ...(summary.annotations && { Annotations: summary.annotations }),
    },
    NetworkSettings: { Networks: networksToDocker(withoutStaleNetwork(summary)) },
    Mounts: summary.mounts.map(mountPointToDocker),
  });
}

/** Clears the network state of a stopped container, which is stale. */
function withoutStaleNetwork<T extends ContainerSummary>(summary: T): T {
  return isUp(summary.state) ? summary : { ...summary, interfaces: [], ports: [], exposedPorts: [] };
}

export function isUp({ status }: ContainerState): boolean {
  return status === 'running' || status === 'paused' || status === 'restarting';
}

export function stateToDocker(state: ContainerState): DockerContainerState {
  return {
    Status: state.status,
    Running: isUp(state),
    Paused: state.status === 'paused',
    Restarting: state.status === 'restarting',
    OOMKilled: state.isOomKilled,
    Dead: state.status === 'dead',
    Pid: state.pid,
    ExitCode: state.exitCode,
    Error: state.error,
    StartedAt: formatTimeMs(state.startedAtMs),
    FinishedAt: formatTimeMs(state.finishedAtMs),
    // No health check has run before the first start.
    ...(state.health === undefined || state.status === 'created'
      ? {}
      : { Health: healthToDocker(state.health) }),
  };
}

function healthToDocker(health: HealthState): NonNullable<DockerContainerState['Health']> {
  return {
    Status: health.status,
    FailingStreak: health.failingStreak,
    Log: health.log.map((probe) => ({
      Start: formatTimeMs(probe.startedAtMs),
      End: formatTimeMs(probe.finishedAtMs),
      ExitCode: probe.exitCode,
      Output: probe.output,
    })),
  };
}

export function containerToDocker(details: ContainerDetails): DockerContainerInspect {
  const [path = '', ...args] = details.command;
  return defined({
    Id: details.id,
    Created: details.createdAtMs === 0 ? ZERO_TIME : formatTimeMs(details.createdAtMs),
    Path: path,
    Args: args,
    State: stateToDocker(details.state),
    Image: details.imageId,
    ResolvConfPath: details.paths.resolvConf,
    HostnamePath: details.paths.hostname,
    HostsPath: details.paths.hosts,
    LogPath: details.paths.log,
    Name: `/${details.name}`,
    RestartCount: details.restartCount,
    Driver: 'overlay2',
    Platform: 'linux',
    MountLabel: '',
    ProcessLabel: '',
    AppArmorProfile: details.appArmorProfile ?? '',
    ExecIDs: details.execIds.length === 0 ? null : details.execIds,
    HostConfig: hostConfigToDocker(details),
    GraphDriver: {
      Name: 'overlay2',
      Data: {
        ID: details.id,
        LowerDir: details.overlay.lower.join(':'),
        MergedDir: details.overlay.merged,
        UpperDir: details.overlay.upper,
        WorkDir: details.overlay.work,
      },
    },
    SizeRw: details.writableBytes,
    SizeRootFs: details.rootfsBytes,
    Mounts: details.mounts.map(mountPointToDocker),
    Config: configToDocker(details),
    NetworkSettings: networkSettingsOf(withoutStaleNetwork(details)),
  });
}
