import type { HostMetrics } from '@skep/wire';

import type { BuildApi } from './build-api.ts';
import type { ContainerApi } from './container-api.ts';
import type { ExecApi } from './exec-api.ts';
import type { ImageApi } from './image-api.ts';
import type { VolumeApi } from './volume-api.ts';

/**
 * The container engine of one host, used by the Docker API, the worker and the console's streams.
 * Errors are `SwarmError`s. `not_found` names the object. `failed_precondition` means that the object is in the wrong
 * state; it carries `details.dockerStatus` where Docker's HTTP status differs from the mapping in libs/kernel. A `ref`
 * is a full ID, a name, or a unique ID prefix.
 */
export interface EngineApi {
  readonly images: ImageApi;
  readonly builds: BuildApi;
  readonly containers: ContainerApi;
  readonly execs: ExecApi;
  readonly volumes: VolumeApi;
  readonly events: EventApi;
  info(): Promise<EngineInfo>;
  diskUsage(options?: { readonly skipVolumes?: boolean }): Promise<DiskUsage>;
  hostUsage(): Promise<HostMetrics>;
  /** Releases the engine's resources. Containers keep running. */
  close(): Promise<void>;
}

/** The default log driver of a node, and its default options. */
export interface NodeLogging {
  readonly driver: string;
  readonly options: Readonly<Record<string, string>>;
  /** Replaces the socket of journald. Used by tests. */
  readonly journalSocket?: string;
}

/** The current problems of log drivers. Each list is sorted and has a few entries at most. */
export interface LogProblems {
  /** The services and containers whose logs cannot be written. */
  readonly failing: readonly string[];
  /** Their drivers and error codes, such as `syslog: ECONNREFUSED`. */
  readonly causes: readonly string[];
  /** The services and containers that have lost output recently. */
  readonly dropping: readonly string[];
}

export interface EngineInfo {
  /** Generated once and stored under the data root. */
  readonly engineId: string;
  readonly dataRoot: string;
  readonly storageDriver: 'overlay2';
  readonly cgroupVersion: 1 | 2;
  readonly cgroupDriver: 'cgroupfs';
  readonly runtimes: Readonly<Record<string, { readonly path: string; readonly version: string }>>;
  readonly defaultRuntime: string;
  readonly defaultLogDriver: string;
  /** The volume plugins that respond, and a message for each one that does not. */
  readonly volumePlugins?: readonly string[];
  readonly volumePluginProblems?: readonly string[];
  readonly conmonVersion: string;
  readonly containers: number;
  readonly containersRunning: number;
  readonly containersPaused: number;
  readonly containersStopped: number;
  readonly images: number;
  readonly kernelVersion: string;
  readonly operatingSystem: string;
  /** Go's names: `amd64`, `arm64`. */
  readonly architecture: string;
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly insecureRegistries: readonly string[];
  /** URLs of Docker Hub mirrors. */
  readonly registryMirrors: readonly string[];
  readonly seccompIsAvailable: boolean;
  readonly appArmorIsEnabled?: boolean;
  /** New containers run in a user namespace. */
  readonly usersAreRemapped: boolean;
}

export interface DiskUsage {
  readonly layersBytes: number;
  readonly images: readonly { readonly id: string; readonly bytes: number; readonly sharedBytes: number }[];
  readonly containers: readonly {
    readonly id: string;
    readonly writableBytes: number;
    readonly logBytes: number;
  }[];
  readonly volumes: readonly { readonly name: string; readonly bytes: number }[];
}

export type EventKind =
  | 'container'
  | 'image'
  | 'volume'
  | 'network'
  | 'daemon'
  | 'service'
  | 'node'
  | 'secret'
  | 'config';

/** An event as reported by `docker events`. */
export interface EngineEvent {
  readonly kind: EventKind;
  /** `create`, `start`, `die`, `oom`, `health_status: healthy`, `pull`... */
  readonly action: string;
  /** Container id, image id or reference, volume name. */
  readonly actorId: string;
  /** Labels plus `name`, `image`, `exitCode`, `signal` where they apply. */
  readonly attributes: Readonly<Record<string, string>>;
  /** Labels of a swarm object. Filters match them, but Docker does not show them. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** Absent for local events. */
  readonly scope?: 'swarm' | undefined;
  readonly timeMs: number;
  /** Nanoseconds since the epoch. Strictly increasing within one process. */
  readonly timeNano: bigint;
}

export interface EventApi {
  /** Calls `listener` for each new event. Returns a function that unsubscribes. */
  subscribe(listener: (event: EngineEvent) => void): () => void;
  /** Returns the buffered events, oldest first. */
  recent(): readonly EngineEvent[];
  /** Publishes an event of another subsystem, such as networks or volumes. */
  publish(event: Omit<EngineEvent, 'timeMs' | 'timeNano'>): void;
}
