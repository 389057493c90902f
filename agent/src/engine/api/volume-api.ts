import type { Readable } from 'node:stream';

import type { DirectoryListing } from '@skep/oci';

/** A named directory that outlives containers. */
export interface VolumeDetails {
  readonly name: string;
  readonly driver: string;
  /** `global`: the plugin has the same volume on every host. Default: `local`. */
  readonly scope?: 'local' | 'global';
  /** Directory on the host. */
  readonly mountpoint: string;
  readonly createdAtMs: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly options: Readonly<Record<string, string>>;
  /** Created for one container, without a user-specified name. */
  readonly isAnonymous: boolean;
  /** Whether a task has mounted it by name. Absent if unknown, as after a transfer. */
  readonly wasUsedByTask?: boolean | undefined;
  /** Identifies the data across moves and restores. */
  readonly dataId?: string;
  /** IDs of the containers that use it. */
  readonly usedBy: readonly string[];
}

export interface VolumeSpec {
  /** Defaults to 64 random hexadecimal digits. */
  readonly name?: string;
  /** `local` or a plugin. Without a driver and options, a plugin that has the name takes precedence. */
  readonly driver?: string;
  /** For the local driver: `type`, `device` and `o`, as for mount(8). They take effect on first use. */
  readonly options?: Readonly<Record<string, string>>;
  readonly labels?: Readonly<Record<string, string>>;
}

export interface VolumeApi {
  /**
   * Creates a volume, or returns the existing one of this name unless different options are requested.
   * @throws SwarmError `invalid_argument`, `not_found` (no such driver), `already_exists` (different options).
   */
  create(spec: VolumeSpec): Promise<VolumeDetails>;
  list(): Promise<readonly VolumeDetails[]>;
  /** Describes each plugin that is installed or has volumes, but does not respond. */
  pluginProblems(): readonly string[];
  inspect(name: string): Promise<VolumeDetails>;
  /**
   * Fails with `failed_precondition` (Docker status 409) while a container uses the volume. `force` ignores a missing
   * volume, and removes only the record if its plugin is not installed.
   */
  remove(name: string, options?: { readonly force?: boolean }): Promise<void>;
  /** Keeps the volumes of plugins, which other hosts may use. */
  prune(options?: {
    /** Also prunes named volumes. */
    readonly all?: boolean;
    readonly isPrunable?: (volume: VolumeDetails) => boolean;
  }): Promise<{ readonly names: readonly string[]; readonly reclaimedBytes: number }>;
  /** Mounts a volume until the container stops or is removed. Returns its directory. */
  acquire(name: string, containerId: string): Promise<string>;
  sizeBytes(name: string): Promise<number>;
  /**
   * Lists a directory in a volume. Here and below, `path` is relative to the volume's root, and symbolic links cannot
   * escape it. @throws SwarmError `not_found`, or `invalid_argument` if it is not a directory.
   */
  files(name: string, path: string, entriesMax: number): Promise<DirectoryListing>;
  /** Streams a file, or a tar archive of the file or directory at the path. */
  readFile(name: string, at: { readonly path: string; readonly asTar: boolean }): Promise<Readable>;
  /** Creates or replaces a file once the input is complete. A replaced file keeps its owner and mode. */
  writeFile(name: string, path: string, source: Readable): Promise<void>;
}
