import type { Duplex, Readable } from 'node:stream';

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
  /** The same for later builds of this directory. */
  readonly key: string;
  /** The patterns of its ignore file, for the build checks. */
  readonly ignorePatterns?: () => Promise<readonly string[]>;
  /** Lists the files that match `paths`, and returns a tar archive of those that `select` chooses. */
  readonly open: (
    paths: readonly string[],
    select: (listing: readonly ListedFile[]) => ReadonlySet<string>,
  ) => Promise<Readable>;
}

/** Where the files of a build come from. */
export type BuildSource =
  /** A tar archive, plain or packed with gzip, zstd, bzip2 or xz. */
  | { readonly kind: 'archive'; readonly archive: Readable }
  | ClientDirectory
  /** `https://host/repository.git#branch:directory`. */
  | { readonly kind: 'git'; readonly url: string }
  /** What is at an address (http, https): an archive as above, or a Dockerfile alone. */
  | { readonly kind: 'url'; readonly url: string };

/** A further place that `COPY --from=name`, `FROM name` and `RUN --mount=from=name` can take from. */
export type NamedContext =
  | BuildSource
  /** A reference or an id. */
  | { readonly kind: 'image'; readonly reference: string };

/** What `docker build` can say. */
export interface BuildRequest {
  readonly source: BuildSource;
  /** Path of the Dockerfile in the context; `Dockerfile` when absent. */
  readonly dockerfile?: string;
  /** The Dockerfile itself, when it is not among the files. */
  readonly dockerfileText?: string;
  /** The archive holds exactly what the build may see: a `.dockerignore` in it is a file like any other. */
  readonly isFiltered?: boolean;
  readonly contexts?: Readonly<Record<string, NamedContext>>;
  /** For `RUN --mount=type=secret`, by id: undefined where there is none. They are never written to a disk. */
  readonly secret?: (id: string) => Promise<Uint8Array | undefined>;
  /** For `RUN --mount=type=ssh`, by id: what opens one more connection to the user's ssh-agent. */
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
  /** Fetch base images even when they are there. */
  readonly pull?: boolean;
  readonly platform?: string;
  /** `bridge` (default), `host`, `none`, a network, or `container:<ref>`. */
  readonly networkMode?: string;
  /** `name:address`. */
  readonly extraHosts?: readonly string[];
  readonly resources?: BuildResources;
  /** By registry host. */
  readonly credentials?: (
    registry: string,
  ) => RegistryCredentials | undefined | Promise<RegistryCredentials | undefined>;
  /** Called once the Dockerfile is read: what fails from then on is the failure of a step. */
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

/** Limits of the processes of RUN instructions. */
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
  /** The image was not here before. */
  readonly isNew: boolean;
  /** `SOURCE_DATE_EPOCH`. */
  readonly epochMs?: number | undefined;
  /** Familiar names, as `docker build` prints them. */
  readonly tags: readonly string[];
}

/** The result of one step, kept so that the step need not be done again. */
export interface BuildCacheRecord {
  readonly id: string;
  /** The layer of a step, a cache mount, or the copy of a client's context. */
  readonly kind: 'step' | 'mount' | 'context';
  readonly parent: string | undefined;
  /** The instruction that made it, or the place of the mount. */
  readonly description: string;
  /** A build uses it now. */
  readonly isInUse: boolean;
  /** An image in the store has the same layers. */
  readonly isShared: boolean;
  readonly sizeBytes: number;
  readonly createdAtMs: number;
  readonly lastUsedAtMs: number;
  readonly usageCount: number;
}

export interface CachePruneOptions {
  /** Also what present images share. */
  readonly all?: boolean;
  /** Leave this much, the latest used. */
  readonly keepBytes?: number;
  readonly isPrunable?: (record: BuildCacheRecord) => boolean;
}

/** The files of an image as a container would see them, read-only, until `close`. */
export interface ImageFiles {
  readonly directory: string;
  /** All of them as a tar. `fixedTimeMs` replaces all modification times. */
  pack(signal?: AbortSignal, fixedTimeMs?: number): Readable;
  close(): Promise<void>;
}

/** Making images out of Dockerfiles. */
export interface BuildApi {
  /**
   * Errors of the Dockerfile or its commands are `failed_precondition` with Docker's words; `details.exitCode` is the
   * code of a command that failed and `details.command` the words that were started, `details.lines` the first and the
   * last line of what failed in the Dockerfile.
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
