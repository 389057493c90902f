import type { Readable } from 'node:stream';

import type { FolderContent } from '@skep/oci';

/** A named directory that outlives containers. */
export interface VolumeDetails {
  readonly name: string;
  readonly driver: string;
  /** Directory on the host. */
  readonly mountpoint: string;
  readonly createdAtMs: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly options: Readonly<Record<string, string>>;
  /** Made for one container, without a name given by a user. */
  readonly isAnonymous: boolean;
  /** Identifies the data. A move keeps it; a restore changes it. */
  readonly dataId?: string;
  /** Ids of the containers that have it. */
  readonly usedBy: readonly string[];
}

export interface VolumeSpec {
  /** 64 hexadecimal digits are made up when absent. */
  readonly name?: string;
  /** Only `local` is built in. */
  readonly driver?: string;
  /** Options of the local driver: `type`, `device`, `o` as for mount(8). They are looked at when it is first used. */
  readonly options?: Readonly<Record<string, string>>;
  readonly labels?: Readonly<Record<string, string>>;
}

export interface VolumeApi {
  /**
   * Answers the existing volume when one of this name is there and no other options are asked for.
   * @throws SwarmError `invalid_argument`, `not_found` (no such driver), `already_exists` (it has other options).
   */
  create(spec: VolumeSpec): Promise<VolumeDetails>;
  list(): Promise<readonly VolumeDetails[]>;
  inspect(name: string): Promise<VolumeDetails>;
  /** Refused (`failed_precondition`, Docker status 409) while a container has it. */
  remove(name: string, options?: { readonly force?: boolean }): Promise<void>;
  prune(options?: {
    /** Named ones too. */
    readonly all?: boolean;
    readonly isPrunable?: (volume: VolumeDetails) => boolean;
  }): Promise<{ readonly names: readonly string[]; readonly reclaimedBytes: number }>;
  sizeBytes(name: string): Promise<number>;
  /** A tar of what is in a volume. It ends with an error when a file of it cannot be read; destroying it stops the work. */
  pack(name: string): Promise<Readable>;
  /**
   * Makes a volume out of a tar. No container gets it before it is whole, and a tar that breaks off leaves none.
   * @throws SwarmError `already_exists` when there is one of this name with something in it.
   */
  unpack(name: string, tar: Readable): Promise<void>;
  /**
   * What is in a folder of a volume. Here and below `path` begins at the volume's root, and nothing outside of it is
   * reached, whatever links there are. @throws SwarmError `not_found`, `invalid_argument` for what is no folder.
   */
  files(name: string, path: string, entriesMax: number): Promise<FolderContent>;
  /** A file as it is, or a tar of whatever is at the path. */
  readFile(name: string, at: { readonly path: string; readonly asTar: boolean }): Promise<Readable>;
  /** Makes a file, or replaces one with its owner and mode, when all has come. */
  writeFile(name: string, path: string, source: Readable): Promise<void>;
}
