import type { Duplex, Readable } from 'node:stream';

import type { ImageScope } from '@skep/model';

import type { BuildCall, BuildReport, CheckWarning } from './build-report.ts';
import type { RegistryCredentials, TransferProgress } from './image-api.ts';

export interface ListedFile {
  readonly path: string;
  /** Differs when the file has changed. Undefined if its metadata cannot show that. */
  readonly version: string | undefined;
  /** False for directories, links and special files. */
  readonly hasContent: boolean;
  readonly sizeBytes: number;
}

/** A directory whose files the client sends on demand. */
export interface ClientDirectory {
  readonly kind: 'client';
  /** Identifies the directory across builds. */
  readonly key: string;
  /** The patterns of its ignore file, for the build checks. */
  readonly ignorePatterns?: () => Promise<readonly string[]>;
  /** Lists the files that match `paths`, and returns a tar archive of those that `select` chooses. */
  readonly open: (
    paths: readonly string[],
    select: (listing: readonly ListedFile[]) => ReadonlySet<string>,
  ) => Promise<Readable>;
}

export type BuildSource =
  /** A tar archive, uncompressed or compressed with gzip, zstd, bzip2 or xz. */
  | { readonly kind: 'archive'; readonly archive: Readable }
  | ClientDirectory
  /** `https://host/repository.git#branch:directory`. */
  | { readonly kind: 'git'; readonly url: string }
  /** An HTTP or HTTPS URL of an archive or a Dockerfile. */
  | { readonly kind: 'url'; readonly url: string };

/** An additional context for `COPY --from=name`, `FROM name` and `RUN --mount=from=name`. */
export type NamedContext =
  | BuildSource
  /** An image reference or ID. */
  | { readonly kind: 'image'; readonly reference: string };

/** The options of `docker build`. */
export interface BuildRequest {
  readonly source: BuildSource;
  /** Path of the Dockerfile in the context. Default: `Dockerfile`. */
  readonly dockerfile?: string;
  /** The content of a Dockerfile that is not in the context. */
  readonly dockerfileText?: string;
  /** The client has already filtered the archive, so its `.dockerignore` is not applied. */
  readonly isFiltered?: boolean;
  readonly contexts?: Readonly<Record<string, NamedContext>>;
  /** Returns a secret for `RUN --mount=type=secret`, if it exists. Secrets are never written to disk. */
  readonly secret?: (id: string) => Promise<Uint8Array | undefined>;
  /** Returns a function that connects to the user's ssh-agent, for `RUN --mount=type=ssh`. */
  readonly sshAgent?: (id: string) => Promise<(() => Duplex) | undefined>;
  readonly tags?: readonly string[];
  readonly buildArgs?: Readonly<Record<string, string>>;
  readonly labels?: Readonly<Record<string, string>>;
  readonly target?: string;
  readonly noCache?: boolean;
  /** Stages that are built without the cache. */
  readonly noCacheStages?: readonly string[];
  /** Clamp the times of files in new layers to `SOURCE_DATE_EPOCH`. */
  readonly rewritesTimestamps?: boolean;
  /** Permits `RUN --network=host`. */
  readonly allowsHostNetwork?: boolean;
  /** Local or remote images whose steps count as cached. */
  readonly cacheFrom?: readonly string[];
  /** Only the steps of `cacheFrom` count as cached, as in Docker's classic builder. */
  readonly skipsLocalCache?: boolean;
  /**
   * Set for the build of a stack: the images that it runs, as `name@digest`. One that has the same inputs is the result,
   * and no step runs.
   */
  readonly deployedImages?: readonly string[];
  /** Fail if a step reads a Git LFS pointer from a context or a repository. */
  readonly rejectsLfsPointers?: boolean;
  /** Pull base images even if they exist locally. */
  readonly pull?: boolean;
  readonly platform?: string;
  /** `bridge` (default), `host`, `none`, a network, or `container:<ref>`. */
  readonly networkMode?: string;
  /** `name:address`. */
  readonly extraHosts?: readonly string[];
  readonly resources?: BuildResources;
  /** Runs one RUN step at a time, so that `resources` limit the entire build. */
  readonly isSerial?: boolean;
  /** Builds share cached steps and cache mounts only within one scope. The default is that of the host's users. */
  readonly cacheScope?: string;
  /** Short names select the images of this project first, and those of other projects cannot be used. */
  readonly imageScope?: ImageScope;
  /**
   * Isolates the build from the host. It cannot reach these addresses and subnets, nor any address of the host. The
   * caller must not allow another network than `bridge` or `none`.
   */
  readonly blockedNetworks?: readonly string[];
  /** Returns the credentials for a registry host. `repository` includes that host. */
  readonly credentials?: (
    registry: string,
    repository: string,
  ) => RegistryCredentials | undefined | Promise<RegistryCredentials | undefined>;
  /** Called once the Dockerfile is parsed. Any later error is the failure of a step. */
  readonly onAccepted?: () => void;
  /** The output of Docker's classic builder, which runs one stage at a time. A returned promise pauses the build. */
  readonly onOutput?: (text: string, stream: 'stdout' | 'stderr') => void | Promise<void>;
  /** The progress of each step. Steps of different stages overlap. */
  readonly onEvent?: (event: BuildEvent) => void | Promise<void>;
  /** Enables the build checks, and receives their result before the first step. */
  readonly onWarnings?: (warnings: readonly CheckWarning[], dockerfileText: string) => void;
  readonly onProgress?: (progress: TransferProgress) => void;
  readonly signal?: AbortSignal;
}

export type BuildEvent =
  /** A step starts, with a name such as `[stage 2/4] RUN make`. Its later events have the same number. */
  | { readonly kind: 'step'; readonly step: number; readonly name: string }
  | { readonly kind: 'cached'; readonly step: number }
  | {
      readonly kind: 'output';
      readonly step: number;
      readonly stream: 'stdout' | 'stderr';
      readonly text: string;
    }
  | { readonly kind: 'done'; readonly step: number; readonly error?: unknown }
  | { readonly kind: 'warning'; readonly text: string };

/** Resource limits for RUN instructions. */
export interface BuildResources {
  readonly memoryBytes?: number;
  readonly memorySwapBytes?: number;
  readonly cpuShares?: number;
  readonly cpuPeriodUs?: number;
  readonly cpuQuotaUs?: number;
  readonly cpusetCpus?: string;
  readonly cpusetMems?: string;
  readonly shmBytes?: number;
  readonly ulimits?: readonly { readonly name: string; readonly soft: number; readonly hard: number }[];
}

export interface BuildResult {
  readonly imageId: string;
  /** The image did not exist before the build. */
  readonly isNew: boolean;
  /** `SOURCE_DATE_EPOCH`. */
  readonly epochMs?: number | undefined;
  /** Familiar names, as `docker build` prints them. */
  readonly tags: readonly string[];
}

export interface BuildCacheRecord {
  readonly id: string;
  /** The layer of a step, a cache mount, or the copy of a client's context. */
  readonly kind: 'step' | 'mount' | 'context';
  readonly parent: string | undefined;
  /** The instruction that created it, or the mount target. */
  readonly description: string;
  /** A running build uses it. */
  readonly isInUse: boolean;
  /** An image in the store has the same layers. */
  readonly isShared: boolean;
  readonly sizeBytes: number;
  readonly createdAtMs: number;
  readonly lastUsedAtMs: number;
  readonly usageCount: number;
}

export interface CachePruneOptions {
  /** Also prune entries that share layers with images. */
  readonly all?: boolean;
  /** Keep this many bytes of the most recently used entries. */
  readonly keepBytes?: number;
  readonly isPrunable?: (record: BuildCacheRecord) => boolean;
}

/** A read-only view of an image's root filesystem, valid until `close`. */
export interface ImageFiles {
  readonly directory: string;
  /** Returns all files as a tar stream. `fixedTimeMs` replaces all modification times. */
  pack(signal?: AbortSignal, fixedTimeMs?: number): Readable;
  close(): Promise<void>;
}

/** Builds images from Dockerfiles. */
export interface BuildApi {
  /**
   * Builds an image. An error in the Dockerfile or in a command is `failed_precondition` with Docker's message.
   * `details.exitCode` and `details.command` describe the failed command, and `details.lines` is its line range in the
   * Dockerfile.
   */
  build(request: BuildRequest): Promise<BuildResult>;
  /** Checks or describes the Dockerfile without running a step. */
  inspect(request: BuildRequest, call: BuildCall): Promise<BuildReport>;
  openFiles(imageId: string): Promise<ImageFiles>;
  cache(): Promise<readonly BuildCacheRecord[]>;
  pruneCache(
    options?: CachePruneOptions,
  ): Promise<{ readonly ids: readonly string[]; readonly reclaimedBytes: number }>;
}
