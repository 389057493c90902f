import type { Readable } from 'node:stream';

import type { TaskMetrics } from '@skep/wire';

import type {
  ContainerConfig,
  ContainerUpdate,
  HealthcheckConfig,
  InjectedFile,
} from './container-config.ts';
import type { LogSearchApi } from './log-scan.ts';
import type { AttachedInterface, NetworkAttachment, PublishedPort } from './network-provider.ts';

/** Container states, as Docker names them. */
export type ContainerStateName =
  | 'created'
  | 'running'
  | 'paused'
  | 'restarting'
  | 'removing'
  | 'exited'
  | 'dead';

export type HealthStatus = 'none' | 'starting' | 'healthy' | 'unhealthy';

export interface HealthProbe {
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  readonly exitCode: number;
  /** The first 4096 bytes. */
  readonly output: string;
}

export interface HealthState {
  readonly status: HealthStatus;
  readonly failingStreak: number;
  /** The last five probes. */
  readonly log: readonly HealthProbe[];
}

export interface ContainerState {
  readonly status: ContainerStateName;
  /** 0 when no process runs. */
  readonly pid: number;
  readonly exitCode: number;
  /** The kernel killed a process of this run for lack of memory. */
  readonly isOomKilled: boolean;
  /** The OOM kill did not cause the exit. */
  readonly hasSurvivedOom?: boolean;
  /** The error of the last start, or empty. */
  readonly error: string;
  /** 0 if it never started. */
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  /** Undefined without a health check. */
  readonly health: HealthState | undefined;
}

/** One line of `docker ps`. */
export interface ContainerSummary {
  readonly id: string;
  readonly name: string;
  /** As the user wrote it. */
  readonly image: string;
  /** `sha256:...` of the image configuration. */
  readonly imageId: string;
  /** The effective entrypoint and arguments. */
  readonly command: readonly string[];
  readonly createdAtMs: number;
  readonly state: ContainerState;
  readonly labels: Readonly<Record<string, string>>;
  readonly networkMode: string;
  readonly annotations?: Readonly<Record<string, string>>;
  /** The configured networks, without duplicates. Default: the network that `networkMode` names. */
  readonly attachments?: readonly NetworkAttachment[];
  readonly interfaces: readonly AttachedInterface[];
  readonly ports: readonly PublishedPort[];
  /** Ports exposed and not published, such as `80/tcp`. */
  readonly exposedPorts: readonly string[];
  readonly mounts: readonly MountPoint[];
  /** Set only with `withSizes`. */
  readonly writableBytes?: number;
  readonly rootfsBytes?: number;
}

export interface MountPoint {
  readonly type: 'bind' | 'volume' | 'tmpfs' | 'image';
  readonly name?: string;
  readonly source: string;
  readonly destination: string;
  readonly driver?: string;
  readonly isReadOnly: boolean;
  readonly propagation: string;
  /** Options as they were written with `-v`. */
  readonly modeText?: string;
}

/** The merged image and container settings as written, without defaults. */
export interface DeclaredConfig {
  /** `80`, `80/tcp`, `8000-8010/udp`. */
  readonly exposedPorts: readonly string[];
  readonly volumes: readonly string[];
  readonly stopSignal?: string;
  readonly healthcheck?: HealthcheckConfig;
}

/** `docker inspect`. */
export interface ContainerDetails extends ContainerSummary {
  /** The submitted config, without the content of `files` and with the generated name, if any. */
  readonly config: ContainerConfig;
  /** The image's settings merged with the container's. */
  readonly effective: {
    readonly env: readonly string[];
    readonly cmd: readonly string[];
    readonly entrypoint: readonly string[];
    readonly workingDir: string;
    readonly user: string;
    readonly stopSignal: string;
    readonly hostname: string;
    readonly labels: Readonly<Record<string, string>>;
  };
  readonly shown: DeclaredConfig;
  readonly restartCount: number;
  readonly runtime: string;
  /** Files on the host. */
  readonly paths: {
    /** Empty unless the driver is `json-file`. */
    readonly log: string;
    readonly hosts: string;
    readonly hostname: string;
    readonly resolvConf: string;
  };
  readonly overlay: {
    readonly lower: readonly string[];
    readonly upper: string;
    readonly work: string;
    readonly merged: string;
  };
  readonly netnsPath: string;
  readonly execIds: readonly string[];
  /** The profile of the last start. Absent without AppArmor. */
  readonly appArmorProfile?: string;
}

export interface ContainerListOptions {
  /** Include stopped containers. */
  readonly all?: boolean;
  readonly withSizes?: boolean;
}

export interface LogOptions {
  readonly stdout?: boolean;
  readonly stderr?: boolean;
  /** Milliseconds since the epoch. May be fractional. */
  readonly sinceMs?: number;
  readonly untilMs?: number;
  /** Number of lines from the end. Default: all. */
  readonly tail?: number;
  /** Stream new lines until the container stops. */
  readonly follow?: boolean;
  /** With `follow`: how long an unfinished line waits for more text before a part of it is returned. Default 0. */
  readonly partialLineHoldMs?: number;
  /** Called once the log files are open. From then on, removing the container loses no line. */
  readonly onOpen?: () => void;
  readonly signal?: AbortSignal;
}

/** One line of output, or a part of a line that is overlong or still being written. */
export interface LogRecord {
  readonly stream: 'stdout' | 'stderr';
  /** RFC 3339 with nanoseconds, as it was written. */
  readonly timestamp: string;
  readonly timeMs: number;
  /** With the newline at its end when the process wrote one. */
  readonly data: Buffer;
  /** It continues the previous record of its stream. */
  readonly isContinuation?: boolean;
}

export interface AttachOptions {
  readonly stdin?: boolean;
  readonly stdout?: boolean;
  readonly stderr?: boolean;
}

/**
 * The standard streams of an attached process. With a terminal, all output arrives on `stdout` and `stderr` is
 * undefined. A slow reader applies backpressure to the process: no output is dropped, and buffers are bounded.
 */
export interface AttachedStreams {
  readonly stdout: Readable;
  readonly stderr: Readable | undefined;
  /**
   * Undefined unless requested. Ending it closes the process's standard input. A buffer may be reused once its write
   * callback has run.
   */
  readonly stdin: NodeJS.WritableStream | undefined;
  /** Detaches and leaves the process running. Idempotent. */
  detach(): void;
}

export type WaitCondition = 'not-running' | 'next-exit' | 'removed';

export type ExitStatus = Pick<
  ContainerState,
  'exitCode' | 'isOomKilled' | 'hasSurvivedOom' | 'finishedAtMs' | 'error'
>;

export interface ProcessTable {
  readonly titles: readonly string[];
  readonly processes: readonly (readonly string[])[];
}

/** A usage sample. Counters are cumulative since the container started. */
export interface ContainerStats {
  readonly timeMs: number;
  readonly cpuUsageNano: number;
  readonly cpuUserNano: number;
  readonly cpuSystemNano: number;
  /** Total CPU time of the host. */
  readonly hostCpuNano: number;
  readonly onlineCpus: number;
  readonly throttledPeriods: number;
  readonly throttledNano: number;
  readonly memoryUsageBytes: number;
  /** Reclaimable page cache, which `docker stats` subtracts from the usage. */
  readonly memoryInactiveFileBytes: number;
  readonly memoryLimitBytes: number;
  /** The raw counters of `memory.stat`. Their names differ between cgroup v1 and v2. */
  readonly memoryCounters: Readonly<Record<string, number>>;
  /** cgroup v1 only. */
  readonly memoryPeakBytes?: number;
  /** cgroup v1 only. */
  readonly cpuUsageByCpuNano?: readonly number[];
  readonly pids: number;
  readonly pidsLimit: number;
  readonly blockReadBytes: number;
  readonly blockWriteBytes: number;
  readonly interfaces: Readonly<Record<string, InterfaceStats>>;
}

export interface InterfaceStats {
  readonly receivedBytes: number;
  readonly receivedPackets: number;
  readonly receivedErrors: number;
  readonly receivedDropped: number;
  readonly sentBytes: number;
  readonly sentPackets: number;
  readonly sentErrors: number;
  readonly sentDropped: number;
}

export interface PathStat {
  readonly name: string;
  readonly sizeBytes: number;
  /** Bits of st_mode. */
  readonly mode: number;
  readonly modifiedAtMs: number;
  readonly linkTarget: string;
}

export interface FilesystemChange {
  readonly path: string;
  readonly kind: 'modified' | 'added' | 'deleted';
}

export interface StartOptions {
  /** Replaces the injected files, which do not survive a reboot. */
  readonly files?: readonly InjectedFile[];
  /** Called with the container's cgroup directory, when its process exists but does not run yet. An error fails the start. */
  readonly guard?: (cgroup: string) => Promise<void>;
}

export interface StopOptions {
  readonly signal?: string;
  readonly timeoutSeconds?: number;
}

export interface RemoveOptions {
  readonly force?: boolean;
  /** Removes the anonymous volumes too, except those that may hold the data of a task's slot. */
  readonly removeVolumes?: boolean;
}

export interface CheckOptions {
  /** The secrets and configs of the container. */
  readonly files: readonly InjectedFile[];
  /** Host ports (`tcp/8080`) that will be free at the start. Those of the same service's containers always count. */
  readonly heldPorts: readonly string[];
}

/** Manages the containers of one host. `ref` is an ID, a name, or a unique ID prefix. */
export interface ContainerApi {
  /** Creates a container. @throws SwarmError `not_found` if the image is not present. */
  create(config: ContainerConfig): Promise<{ readonly id: string; readonly warnings: readonly string[] }>;
  /**
   * Performs every step of a start except running the process, so that `start` is fast. The container keeps the status
   * `created` and can be removed. If `until` aborts before the start, the preparation is rolled back.
   */
  prepare(ref: string, until?: AbortSignal): Promise<void>;
  /**
   * Tests whether the container of a task could start. It runs no process and writes to no volume, so the task that it
   * replaces can keep running. @throws the SwarmError that the start would throw.
   */
  check(ref: string, options: CheckOptions): Promise<void>;
  /** Connects to the receiver of a remote log driver. @throws SwarmError `unavailable` */
  checkLogReceiver(ref: string): Promise<void>;
  /** Returns false if the container is already running. */
  start(ref: string, options?: StartOptions): Promise<boolean>;
  /**
   * Sends the stop signal, then SIGKILL after the timeout (-1: never). Returns false if the container was not running.
   */
  stop(ref: string, options?: StopOptions): Promise<boolean>;
  kill(ref: string, signal?: string): Promise<void>;
  restart(ref: string, options?: StopOptions): Promise<void>;
  pause(ref: string): Promise<void>;
  unpause(ref: string): Promise<void>;
  rename(ref: string, name: string): Promise<void>;
  update(ref: string, update: ContainerUpdate): Promise<{ readonly warnings: readonly string[] }>;
  remove(ref: string, options?: RemoveOptions): Promise<void>;
  /**
   * Returns the exit status after attached clients have read the output, or have had 2 seconds to do so. `not-running`
   * does not wait for a start.
   */
  wait(ref: string, condition?: WaitCondition, signal?: AbortSignal): Promise<ExitStatus>;

  /** Returns the full ID. */
  resolve(ref: string): string;
  /** The exit status of a container that was auto-removed in the last seconds, unless `ref` names an existing one. */
  recentExit(ref: string): ExitStatus | undefined;
  inspect(ref: string, options?: { readonly withSizes?: boolean }): Promise<ContainerDetails>;
  list(options?: ContainerListOptions): Promise<readonly ContainerSummary[]>;

  logs(ref: string, options?: LogOptions): AsyncIterable<LogRecord>;
  /**
   * Moves the log files of a stopped container into `directory`, which must be on the filesystem of the data directory.
   * Returns their size. Repeating an interrupted call completes it.
   */
  moveLogs(ref: string, directory: string): Promise<number>;
  /** Reads the logs that `moveLogs` has moved into `directory`. */
  movedLogs(directory: string, options?: LogOptions): AsyncIterable<LogRecord>;
  readonly logSearch: LogSearchApi;
  attach(ref: string, options?: AttachOptions): Promise<AttachedStreams>;
  /** Publishes a `detach` event. Does nothing if the container does not exist. */
  noteDetach(ref: string): void;
  resize(ref: string, rows: number, columns: number): Promise<void>;
  /** `ps` options as in `docker top`; `-ef` when absent. */
  top(ref: string, psOptions?: string): Promise<ProcessTable>;
  stats(ref: string): Promise<ContainerStats>;
  /** Returns the counters for usage monitoring, which are cheap to read. Undefined if the container is not running. */
  usage(id: string): TaskMetrics | undefined;
  diff(ref: string): Promise<readonly FilesystemChange[]>;

  statPath(ref: string, path: string): Promise<PathStat>;
  /** Returns `path` as a tar stream (`docker cp` from a container). */
  getArchive(ref: string, path: string): Promise<{ readonly stat: PathStat; readonly tar: Readable }>;
  /** Unpacks a tar (plain, gzip, zstd, xz, bzip2) into the directory `path`. */
  putArchive(
    ref: string,
    path: string,
    tar: Readable,
    options?: { readonly noOverwriteDirNonDir?: boolean; readonly copyUidGid?: boolean },
  ): Promise<void>;
  /** Returns the root filesystem as a tar stream. */
  exportArchive(ref: string): Promise<Readable>;

  connectNetwork(ref: string, attachment: NetworkAttachment): Promise<void>;
  disconnectNetwork(ref: string, network: string, options?: { readonly force?: boolean }): Promise<void>;

  /** Removes a link. A running container keeps the link's environment variables. */
  removeLink(ref: string, alias: string): Promise<void>;

  /** Removes the stopped containers that match `isPrunable`. */
  prune(
    isPrunable?: (summary: ContainerSummary) => boolean,
  ): Promise<{ readonly ids: readonly string[]; readonly reclaimedBytes: number }>;
}
