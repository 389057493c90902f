import type { BindPropagation } from '@skep/model';

import type { DnsSettings, NetworkAttachment, PortPublication } from './network-provider.ts';

/**
 * The options of `docker create`. Sizes are in bytes, and durations in the unit that ends their name. An absent field
 * defaults to the image's value, then to Docker's default.
 */
export interface ContainerConfig {
  /** Reference (`busybox`, `host/repo:tag@sha256:...`) or image id (`sha256:...`, or an unambiguous prefix). */
  readonly image: string;
  /** Without a leading slash. Default: a generated name such as `wise_heron_3f2a`. */
  readonly name?: string;
  readonly platform?: string;
  readonly cmd?: readonly string[];
  /** `[]` removes the image's entrypoint, and `['']` also its command. */
  readonly entrypoint?: readonly string[];
  /** `KEY=value`. `KEY` alone unsets a variable that the image or the engine sets. */
  readonly env?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
  /** `user`, `uid`, `user:group` or `uid:gid`. */
  readonly user?: string;
  readonly workingDir?: string;
  /** Default: the first 12 characters of the ID. */
  readonly hostname?: string;
  readonly domainname?: string;
  readonly tty?: boolean;
  /** The initial size of the terminal. */
  readonly consoleSize?: { readonly height: number; readonly width: number };
  /** Runs `CMD-SHELL` health checks. */
  readonly shell?: readonly string[];
  /** Keep standard input open, so that an attach can write to it. */
  readonly openStdin?: boolean;
  /** Close standard input when the first attached client closes it. */
  readonly stdinOnce?: boolean;
  /** Name (`SIGTERM`, `TERM`) or number. */
  readonly stopSignal?: string;
  readonly stopTimeoutSeconds?: number;
  /** `80/tcp`, `53/udp`, `8000-8010/tcp`. */
  readonly exposedPorts?: readonly string[];
  readonly healthcheck?: HealthcheckConfig;
  readonly mounts?: readonly MountConfig[];
  /** Mount points that get an anonymous volume, in addition to those of the image. */
  readonly anonymousVolumes?: readonly string[];
  /** The driver of those anonymous volumes. */
  readonly volumeDriver?: string;
  /** Files whose content never touches a disk: secrets and configs. */
  readonly files?: readonly InjectedFile[];
  readonly restartPolicy?: RestartPolicy;
  readonly autoRemove?: boolean;
  readonly resources?: ResourceConfig;
  readonly security?: SecurityConfig;
  readonly network?: NetworkConfig;
  readonly namespaces?: NamespaceConfig;
  readonly logging?: LoggingConfig;
  /** For a task: `logging` is the cluster's default, which only an administrator can set. */
  readonly hasClusterLogging?: boolean;
  /** For a task: an anonymous mount gets the volume that the slot keeps under this prefix, if there is one. */
  readonly slotVolumePrefix?: string;
  /** For a task: its anonymous volumes are removed with it even if they have data. */
  readonly hasDisposableVolumes?: boolean;
  /** For a task with a lease: the container starts only with `StartOptions.guard`. */
  readonly needsGuard?: boolean;
  /** Run a small init as process 1 that forwards signals and reaps children. */
  readonly init?: boolean;
  readonly readOnlyRootfs?: boolean;
  /** OCI runtime by name: `crun` (default) or `runc`. */
  readonly runtime?: string;
  readonly annotations?: Readonly<Record<string, string>>;
  /**
   * Opaque JSON that the engine stores and `inspect` returns unchanged, such as the body of a Docker create request.
   */
  readonly echo?: unknown;
}

export interface HealthcheckConfig {
  /** `['NONE']`, `['CMD', ...]`, `['CMD-SHELL', text]`; empty: the image's. */
  readonly test: readonly string[];
  /** Defaults as in Docker: 30 s, 30 s, 0, 5 s, 3. */
  readonly intervalMs?: number;
  readonly timeoutMs?: number;
  readonly startPeriodMs?: number;
  readonly startIntervalMs?: number;
  readonly retries?: number;
}

export type MountConfig = BindMountConfig | VolumeMountConfig | TmpfsMountConfig | ImageMountConfig;

/** The files of a local image. They are always read-only. */
export interface ImageMountConfig {
  readonly type: 'image';
  /** Reference or ID. */
  readonly source: string;
  readonly target: string;
  readonly readOnly?: true;
  readonly subpath?: string;
}

export interface BindMountConfig {
  readonly type: 'bind';
  readonly source: string;
  readonly target: string;
  readonly readOnly?: boolean;
  readonly propagation?: BindPropagation;
  /** Exclude mounts below the source. */
  readonly nonRecursive?: boolean;
  /**
   * How `readOnly` applies to mounts below the source. `writable` leaves them unchanged. `readonly` fails the start if
   * the kernel cannot make them read-only. Default: read-only if the kernel supports it.
   */
  readonly submounts?: 'writable' | 'readonly';
  /** Create a missing source directory (`-v`, not `--mount`). */
  readonly createSource?: boolean;
  /** The options after the second colon of `-v`, for display only. */
  readonly modeText?: string;
}

export interface VolumeMountConfig {
  readonly type: 'volume';
  /** The volume name, or absent for an anonymous volume. A missing volume is created. */
  readonly source?: string;
  readonly target: string;
  readonly readOnly?: boolean;
  readonly subpath?: string;
  /** Do not copy the image's files at `target` into an empty volume. */
  readonly noCopy?: boolean;
  readonly driver?: string;
  readonly driverOptions?: Readonly<Record<string, string>>;
  readonly labels?: Readonly<Record<string, string>>;
  /** As for {@link BindMountConfig}. */
  readonly modeText?: string;
}

export interface TmpfsMountConfig {
  readonly type: 'tmpfs';
  readonly target: string;
  readonly sizeBytes?: number;
  /** Permission bits, such as 0o1777. */
  readonly mode?: number;
  /** Further mount options: `exec`, `uid=1000`. */
  readonly options?: readonly string[];
  readonly readOnly?: boolean;
  /** Set for `--tmpfs`, which Docker omits from a container's mount list. */
  readonly isUnlisted?: boolean;
}

/** A file that is mounted into the container, or a secret environment variable. Its content is stored only in memory (ramfs). */
export interface InjectedFile {
  /**
   * A relative `target` is resolved against `/run/secrets/` for a secret, and against `/` for a config. For a variable,
   * `target` is its name, and `content` must be UTF-8 without NUL bytes.
   */
  readonly kind: 'secret' | 'config' | 'variable';
  readonly target: string;
  readonly content: Uint8Array;
  readonly uid?: number;
  readonly gid?: number;
  /** Permission bits. Default: 0o444. */
  readonly mode?: number;
}

export interface RestartPolicy {
  readonly name: 'no' | 'always' | 'unless-stopped' | 'on-failure';
  /** For `on-failure`. 0 or absent means unlimited. */
  readonly maximumRetryCount?: number;
}

export interface ResourceConfig {
  readonly memoryBytes?: number;
  /** Memory and swap together; -1: no limit on swap. */
  readonly memorySwapBytes?: number;
  readonly memoryReservationBytes?: number;
  readonly memorySwappiness?: number;
  readonly oomKillDisable?: boolean;
  readonly oomScoreAdj?: number;
  /** Billionths of a CPU: 1.5 CPUs = 1 500 000 000. */
  readonly nanoCpus?: number;
  readonly cpuShares?: number;
  readonly cpuPeriodMicros?: number;
  readonly cpuQuotaMicros?: number;
  readonly cpusetCpus?: string;
  readonly cpusetMems?: string;
  /** 0 and -1: no limit. */
  readonly pidsLimit?: number;
  readonly shmBytes?: number;
  readonly blkioWeight?: number;
  readonly blockIoLimits?: readonly BlockIoLimit[];
  readonly ulimits?: readonly Ulimit[];
  readonly devices?: readonly DeviceMapping[];
  readonly gpus?: readonly GpuRequest[];
  /** `c 1:3 rwm`. */
  readonly deviceCgroupRules?: readonly string[];
  readonly cgroupParent?: string;
}

/** An I/O rate limit for one disk. */
export interface BlockIoLimit {
  readonly kind: 'readBytes' | 'writeBytes' | 'readOperations' | 'writeOperations';
  /** The disk's device file, such as `/dev/sda`. Partitions cannot be limited separately. */
  readonly path: string;
  readonly perSecond: number;
}

export interface Ulimit {
  /** `nofile`, `nproc`, `core`... */
  readonly name: string;
  /** -1: unlimited. */
  readonly soft: number;
  readonly hard: number;
}

export interface DeviceMapping {
  readonly pathOnHost: string;
  readonly pathInContainer?: string;
  /** A subset of `rwm`. Default: all. */
  readonly permissions?: string;
}

/** A request for Container Device Interface (CDI) devices. */
export interface GpuRequest {
  /**
   * For example `nvidia`. With `cdi`, the IDs are qualified names such as `nvidia.com/gpu=0`. Default: the host's
   * driver.
   */
  readonly driver?: string;
  /** Default without `ids`: all devices. */
  readonly count?: number;
  readonly ids?: readonly string[];
}

export interface SecurityConfig {
  readonly privileged?: boolean;
  /** Names with or without `CAP_`, or `ALL`. */
  readonly capAdd?: readonly string[];
  readonly capDrop?: readonly string[];
  /** `no-new-privileges`, `seccomp=unconfined`, `seccomp=<JSON profile>`, `systempaths=unconfined`, `apparmor=...`. */
  readonly options?: readonly string[];
  readonly groupAdd?: readonly string[];
  readonly maskedPaths?: readonly string[];
  readonly readonlyPaths?: readonly string[];
}

export interface NetworkConfig {
  /** `bridge` when absent; `none`, `host`, `container:<name or id>`, or a network. */
  readonly mode?: string;
  readonly attachments?: readonly NetworkAttachment[];
  readonly publications?: readonly PortPublication[];
  readonly publishAllPorts?: boolean;
  readonly dns?: DnsSettings;
  /** `name:address`. */
  readonly extraHosts?: readonly string[];
  readonly sysctls?: Readonly<Record<string, string>>;
}

export interface NamespaceConfig {
  /** `host` or `container:<name or id>`; private when absent. */
  readonly pid?: string;
  /** `private`, `shareable`, `none`, `host` or `container:<name or id>`. */
  readonly ipc?: string;
  /** `host`; private when absent. */
  readonly uts?: string;
  /** `host`; the engine's remapping when absent. */
  readonly user?: string;
  /** `private` or `host`. Default, as in Docker: private on cgroup v2 only. */
  readonly cgroup?: string;
}

export interface LoggingConfig {
  /** One of `LOG_DRIVER_NAMES`. The default is the node's. */
  readonly driver?: string;
  /** Docker's log options, such as `max-size`. */
  readonly options?: Readonly<Record<string, string>>;
}

/** The options of `docker update`. */
export interface ContainerUpdate {
  readonly resources?: ResourceConfig;
  readonly restartPolicy?: RestartPolicy;
}
