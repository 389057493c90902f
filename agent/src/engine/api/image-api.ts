import type { Readable } from 'node:stream';

import type { CosignSignature, Credentials, Platform, PushFormat } from '@skep/oci';

import type { HealthcheckConfig } from './container-config.ts';

/** Never logged. */
export type RegistryCredentials = Credentials;

/** Progress of a pull, push or load, with the status messages of `docker pull`. */
export interface TransferProgress {
  /** The short layer digest (12 digits), or empty for a message about the image. */
  readonly id: string;
  /** `Pulling fs layer`, `Downloading`, `Verifying Checksum`, `Download complete`, `Extracting`, `Pull complete`,
   * `Already exists`, `Pushing`, `Pushed`, `Layer already exists`, `Mounted from ...`, or free text. */
  readonly status: string;
  readonly currentBytes?: number;
  readonly totalBytes?: number;
}

export type ProgressListener = (progress: TransferProgress) => void;

export interface TagOptions {
  /** How the new name is pushed. The default is that of the source name. */
  readonly pushFormat?: PushFormat | undefined;
  /** Set by the build of a stack, or another build through a manager. Garbage collection may remove such a tag. */
  readonly builtFor?: 'stack' | 'cluster' | undefined;
}

export interface PullOptions {
  readonly credentials?: RegistryCredentials;
  /** For example `linux/arm64/v8`. Default: the host's platform. */
  readonly platform?: string;
  readonly onProgress?: ProgressListener;
  readonly signal?: AbortSignal;
  /** Do not fall back to other nodes when the registry pull fails. */
  readonly isRegistryOnly?: boolean;
}

export interface PullResult {
  /** Digest of the manifest or index the reference named: `sha256:...`. */
  readonly digest: string;
  readonly imageId: string;
  /** True when a newer image was downloaded. */
  readonly isNew: boolean;
  /** Full reference, such as `docker.io/library/busybox:latest`. */
  readonly reference: string;
}

export interface ImageSummary {
  /** `sha256:...` of the configuration. */
  readonly id: string;
  /** The image that a commit started from, if this host has it. */
  readonly parentId?: string | undefined;
  /** Familiar names with tags: `busybox:latest`. */
  readonly tags: readonly string[];
  /** Familiar names with digests: `busybox@sha256:...`. */
  readonly digests: readonly string[];
  /** Whether a registry has the image. Default: true if it has a digest. */
  readonly isInRegistry?: boolean;
  readonly createdAtMs: number;
  /** Sum of the unpacked layers. */
  readonly sizeBytes: number;
  /** The unpacked layers, lowest first. A layer that images share is stored once. */
  readonly chain: readonly { readonly chainId: string; readonly sizeBytes: number }[];
  readonly labels: Readonly<Record<string, string>>;
  readonly architecture: string;
  readonly os: string;
  /** Number of containers created from it. */
  readonly containers: number;
}

export interface ImageDetails extends ImageSummary {
  readonly variant: string;
  readonly author: string;
  readonly comment: string;
  readonly config: {
    readonly env: readonly string[];
    readonly cmd: readonly string[];
    readonly entrypoint: readonly string[];
    readonly workingDir: string;
    readonly user: string;
    readonly exposedPorts: readonly string[];
    readonly volumes: readonly string[];
    readonly labels: Readonly<Record<string, string>>;
    readonly stopSignal: string;
    readonly healthcheck: HealthcheckConfig | undefined;
    readonly shell: readonly string[];
    readonly onBuild: readonly string[];
  };
  /** Digests of the unpacked layers, lowest first. */
  readonly layers: readonly string[];
  readonly manifestDigest: string;
  readonly lastTaggedAtMs: number;
}

export interface ImageHistoryEntry {
  readonly id: string;
  readonly createdAtMs: number;
  readonly createdBy: string;
  readonly tags: readonly string[];
  readonly sizeBytes: number;
  readonly comment: string;
}

/** What `docker rmi` prints. */
export interface ImageRemoval {
  readonly untagged: readonly string[];
  readonly deleted: readonly string[];
}

export interface LoadOptions {
  readonly onProgress?: ProgressListener;
  readonly platform?: string;
  /** Returns the tags in the archive without assigning them. */
  readonly skipsTags?: boolean;
}

export interface ImportOptions {
  /** Cancels the download of a URL. */
  readonly signal?: AbortSignal;
  readonly reference?: string;
  readonly message?: string;
  /** Dockerfile instructions: `CMD ["sh"]`. */
  readonly changes?: readonly string[];
  readonly platform?: string;
}

/** Values that override the container's in a committed image. */
export type CommitConfig = Partial<ImageDetails['config']>;

export interface CommitOptions extends ImportOptions {
  readonly author?: string;
  readonly pause?: boolean;
  readonly config?: CommitConfig;
}

/** Manages the images of one host. `ref` is a reference, an ID, or a unique ID prefix. */
export interface ImageApi {
  pull(reference: string, options?: PullOptions): Promise<PullResult>;
  /** Lists the tags of a repository in its registry. */
  listTags(
    repository: string,
    options?: Pick<PullOptions, 'credentials' | 'signal'>,
  ): Promise<readonly string[]>;
  push(
    reference: string,
    options?: PullOptions,
  ): Promise<{ readonly digest: string; readonly sizeBytes: number }>;
  /**
   * Verifies credentials with a registry (default: Docker Hub).
   * @throws SwarmError `unauthenticated` if the registry rejects them.
   */
  checkLogin(credentials: RegistryCredentials, domain?: string): Promise<void>;
  /**
   * Returns the digest of a reference in its registry. It sends a HEAD request, which Docker Hub does not count as a pull,
   * and downloads the manifest only if the response has no digest.
   */
  registryDigest(reference: string, options?: PullOptions): Promise<string>;
  /**
   * Returns the digest under which the registry of `reference` has a local image: that of the index, if there is one.
   * `imageId` defaults to the image that has the reference now.
   */
  repoDigest(reference: string, imageId?: string): string | undefined;
  /**
   * Resolves a reference to a digest without pulling, as `docker service create` does to pin an image. With
   * `isForAllNodes`, also resolves images that exist only on nodes.
   */
  resolveDigest(
    reference: string,
    options?: PullOptions & { readonly isForAllNodes?: boolean },
  ): Promise<{
    readonly digest: string;
    readonly mediaType: string;
    readonly sizeBytes: number;
    readonly platforms: readonly Required<Platform>[];
  }>;
  /** The digest of an image in its registry, and the cosign signatures of that digest. */
  registrySignatures(
    reference: string,
    options?: Pick<PullOptions, 'credentials'>,
  ): Promise<{ readonly digest: string; readonly signatures: CosignSignature[] }>;
  /**
   * Returns the images that no registry has and whose copy on this node the cluster needs. Empty outside a cluster. If
   * no leader responds, `isConfirmed` is false and `ids` lists all images that no registry has.
   * `includesPulled` adds the images from a registry whose digest a revision has.
   */
  lastCopies(
    imageIds: readonly string[],
    includesPulled?: boolean,
  ): Promise<{ readonly ids: readonly string[]; readonly isConfirmed: boolean }>;
  /** True when the reference or id is in the local store, with all its layers. This counts as a use, so the image is still there for the caller. */
  has(ref: string): Promise<boolean>;
  list(): Promise<readonly ImageSummary[]>;
  inspect(ref: string): Promise<ImageDetails>;
  history(ref: string): Promise<readonly ImageHistoryEntry[]>;
  tag(ref: string, reference: string, options?: TagOptions): Promise<void>;
  remove(ref: string, options?: { readonly force?: boolean }): Promise<ImageRemoval>;
  prune(options?: {
    /** Also prune tagged images that no container uses. */
    readonly all?: boolean;
    readonly isPrunable?: (summary: ImageSummary) => boolean;
  }): Promise<ImageRemoval & { readonly reclaimedBytes: number }>;
  /** Returns a `docker save` archive. */
  save(refs: readonly string[]): Promise<Readable>;
  /**
   * Loads a `docker save` archive or an OCI layout tar, optionally compressed. Loads the host's variant of each image
   * or, with `platform`, only the images for that platform.
   */
  load(
    tar: Readable,
    options?: LoadOptions,
  ): Promise<readonly { readonly imageId: string; readonly tags: readonly string[] }[]>;
  /** Creates a single-layer image from a root filesystem tar (`docker import`). Returns the image ID. */
  importRootfs(tar: Readable | URL, options?: ImportOptions): Promise<string>;
  /** Creates an image from a container's changes (`docker commit`). Returns the image ID. */
  commit(containerRef: string, options?: CommitOptions): Promise<string>;
}
