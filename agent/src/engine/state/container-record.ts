import type { IdMap } from '@skep/oci';

import type {
  ContainerState,
  ContainerStateName,
  DeclaredConfig,
  HealthState,
  MountPoint,
} from '../api/container-api.ts';
import type { BindMountConfig, ContainerConfig, HealthcheckConfig } from '../api/container-config.ts';
import type { NetworkRequest, PreparedNetwork } from '../api/network-provider.ts';

/** The image's config merged with the container's. Fixed at creation. */
export interface EffectiveConfig {
  /** `KEY=value`. `KEY` alone unsets a variable that the engine would set. */
  readonly env: readonly string[];
  readonly cmd: readonly string[];
  readonly entrypoint: readonly string[];
  readonly workingDir: string;
  readonly user: string;
  readonly stopSignal: string;
  readonly hostname: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly exposedPorts: readonly string[];
  readonly healthcheck: EffectiveHealthcheck | undefined;
  /** The settings as declared, for `inspect`. */
  readonly shown: DeclaredConfig;
}

/** A health check with all defaults filled in. */
export type EffectiveHealthcheck = Required<HealthcheckConfig>;

/** The mutable state of a container. */
export interface RunState extends Omit<ContainerState, 'health'> {
  /** Start time of `pid` in clock ticks since boot. Guards against PID reuse. */
  readonly pidStartTicks: number;
  readonly conmonPid: number;
  /** Time of the latest OOM kill. Valid only with `isOomKilled`. */
  readonly oomAtMs?: number;
  /** With cgroup v2: the kernel's number of OOM kills at the latest event. */
  readonly oomKills?: number;
  readonly restartCount: number;
  /**
   * Suppresses restarts: for `unless-stopped` until the next start by a user, and for `always` until the engine
   * restarts.
   */
  readonly isStoppedByUser: boolean;
}

/** A mount point with the settings needed to mount it on each start. */
export interface ResolvedMount extends MountPoint {
  readonly isAnonymous?: boolean;
  readonly noCopy?: boolean;
  readonly subpath?: string;
  readonly isRecursive?: boolean;
  readonly submounts?: BindMountConfig['submounts'];
  readonly isUnlisted?: boolean;
  /** The layers of an image mount, whose `source` is the image ID. As in {@link ContainerRecord}. */
  readonly layers?: Pick<ContainerRecord, 'lower' | 'chainIds'>;
}

/** A secret or config. Its content is stored only in the ramfs. */
export interface InjectedFileRecord {
  readonly kind: 'secret' | 'config' | 'variable';
  /** Absolute path inside the container, or the name of the variable. */
  readonly target: string;
  /** The path relative to the container's directory in the ramfs. */
  readonly storedAs: string;
}

/** The persisted form of a container. Never holds the content of secrets. */
export interface ContainerRecord {
  readonly id: string;
  readonly name: string;
  readonly createdAtMs: number;
  readonly imageId: string;
  readonly config: ContainerConfig;
  readonly effective: EffectiveConfig;
  /** The overlay's lower directories, uppermost first. */
  readonly lower: readonly string[];
  /** The chain IDs of the image's layers, which are pinned against garbage collection. */
  readonly chainIds: readonly string[];
  readonly mounts: readonly ResolvedMount[];
  readonly files: readonly InjectedFileRecord[];
  readonly runtime: string;
  /**
   * The ID mapping of its user namespace, or absent for the host's. It never changes, because the files on disk have
   * the mapped owners.
   */
  readonly idMap?: IdMap;
  /**
   * conmon writes the output to a spool. Every new container has one. Without it, conmon writes the log itself, which
   * cannot change while the container runs.
   */
  readonly hasSpool?: boolean;
  readonly state: RunState;
  /** The provider network of the last start, if any. */
  readonly network: { readonly request: NetworkRequest; readonly prepared: PreparedNetwork } | undefined;
}

/** A container in memory: its record, and state that is not persisted. */
export interface ContainerEntry {
  record: ContainerRecord;
  health: HealthState | undefined;
  /** Increases before and after each freeze. A health probe that overlaps a freeze does not count as a failure. */
  freezeCount?: number;
}

export function volumeNamesOf({ mounts }: Pick<ContainerRecord, 'mounts'>): string[] {
  return mounts.flatMap(({ type, name }) => (type === 'volume' && name !== undefined ? [name] : []));
}

export function secretVariablesOf({ files }: Pick<ContainerRecord, 'files'>): InjectedFileRecord[] {
  return files.filter(({ kind }) => kind === 'variable');
}

export function imageIdsOf({ imageId, mounts }: ContainerRecord): string[] {
  return [imageId, ...mounts.filter(({ type }) => type === 'image').map(({ source }) => source)];
}

export const INITIAL_STATE: RunState = {
  status: 'created',
  pid: 0,
  pidStartTicks: 0,
  conmonPid: 0,
  exitCode: 0,
  isOomKilled: false,
  error: '',
  startedAtMs: 0,
  finishedAtMs: 0,
  restartCount: 0,
  isStoppedByUser: false,
};

/** Whether a process of the container exists. */
export function isAlive(status: ContainerStateName): boolean {
  return status === 'running' || status === 'paused';
}
