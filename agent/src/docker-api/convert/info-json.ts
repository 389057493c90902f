import { formatTimeMs } from '@skep/docker-api';
import { withoutCredentials, type ProxySettings } from '@skep/io/proxy';
import { LOG_DRIVER_NAMES } from '@skep/model';

import type { EngineInfo } from '../../engine/api/engine-api.ts';

export interface InfoParts {
  readonly host: EngineInfo;
  readonly hostname: string;
  readonly nowMs: number;
  readonly version: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly proxies: ProxySettings;
  /** The `Swarm` field of the response. */
  readonly swarm: Readonly<Record<string, unknown>>;
  /** Current network problems of this host, reported as warnings. */
  readonly networkProblems: readonly string[];
}

const UNAME_BY_GO_ARCHITECTURE: Readonly<Record<string, string>> = { amd64: 'x86_64', arm64: 'aarch64' };

/** Builds the response of `GET /info`. */
export function infoToDocker(parts: InfoParts): Readonly<Record<string, unknown>> {
  const { host } = parts;
  const { http = '', https = '', none = '' } = parts.proxies;
  const problems = [...parts.networkProblems, ...(host.volumePluginProblems ?? [])];
  return {
    ID: host.engineId,
    Containers: host.containers,
    ContainersRunning: host.containersRunning,
    ContainersPaused: host.containersPaused,
    ContainersStopped: host.containersStopped,
    Images: host.images,
    Driver: host.storageDriver,
    DriverStatus: [['Backing Filesystem', 'overlayfs']],
    Plugins: {
      Volume: ['local', ...(host.volumePlugins ?? [])],
      Network: ['bridge', 'host', 'macvlan', 'null', 'overlay'],
      Authorization: null,
      Log: LOG_DRIVER_NAMES,
    },
    // Both cgroup v1 and v2 support these limits.
    MemoryLimit: true,
    SwapLimit: true,
    CpuCfsPeriod: true,
    CpuCfsQuota: true,
    CPUShares: true,
    CPUSet: true,
    PidsLimit: true,
    IPv4Forwarding: true,
    Debug: false,
    NFd: 0,
    OomKillDisable: host.cgroupVersion === 1,
    NGoroutines: 0,
    SystemTime: formatTimeMs(parts.nowMs),
    LoggingDriver: host.defaultLogDriver,
    CgroupDriver: host.cgroupDriver,
    CgroupVersion: String(host.cgroupVersion),
    NEventsListener: 0,
    KernelVersion: host.kernelVersion,
    OperatingSystem: host.operatingSystem,
    OSVersion: '',
    OSType: 'linux',
    Architecture: UNAME_BY_GO_ARCHITECTURE[host.architecture] ?? host.architecture,
    IndexServerAddress: 'https://index.docker.io/v1/',
    RegistryConfig: registryConfigOf(host),
    NCPU: host.cpus,
    MemTotal: host.memoryBytes,
    GenericResources: null,
    DockerRootDir: host.dataRoot,
    HttpProxy: withoutCredentials(http),
    HttpsProxy: withoutCredentials(https),
    NoProxy: none,
    Name: parts.hostname,
    Labels: Object.entries(parts.labels).map(([key, value]) => `${key}=${value}`),
    ExperimentalBuild: false,
    ServerVersion: parts.version,
    Runtimes: Object.fromEntries(
      Object.entries(host.runtimes).map(([name, runtime]) => [name, { path: runtime.path }]),
    ),
    DefaultRuntime: host.defaultRuntime,
    Swarm: parts.swarm,
    LiveRestoreEnabled: true,
    Isolation: '',
    InitBinary: 'docker-init',
    ContainerdCommit: { ID: '' },
    RuncCommit: { ID: host.runtimes['runc']?.version ?? '' },
    InitCommit: { ID: '' },
    SecurityOptions: [
      ...(host.appArmorIsEnabled === true ? ['name=apparmor'] : []),
      ...(host.seccompIsAvailable ? ['name=seccomp,profile=builtin'] : []),
      ...(host.usersAreRemapped ? ['name=userns'] : []),
    ],
    CDISpecDirs: [],
    Warnings: problems.length === 0 ? null : problems.map((text) => `WARNING: ${text}`),
  };
}

function registryConfigOf(host: EngineInfo): Readonly<Record<string, unknown>> {
  const mirrors = host.registryMirrors.map((url) => `${url}/`);
  const registry = (name: string, isSecure: boolean): object => ({
    Name: name,
    Mirrors: name === 'docker.io' ? mirrors : [],
    Secure: isSecure,
    Official: name === 'docker.io',
  });
  const ranges = host.insecureRegistries.filter((entry) => /\/\d+$/.test(entry));
  const names = host.insecureRegistries.filter((entry) => !ranges.includes(entry));
  return {
    InsecureRegistryCIDRs: [...new Set(['::1/128', '127.0.0.0/8', ...ranges])],
    IndexConfigs: {
      'docker.io': registry('docker.io', true),
      ...Object.fromEntries(names.map((name) => [name, registry(name, false)])),
    },
    Mirrors: mirrors.length === 0 ? null : mirrors,
  };
}
