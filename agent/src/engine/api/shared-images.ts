import type { FileHandle } from 'node:fs/promises';

import type { ImagePeer } from '@skep/oci';
import type { NodeImage } from '@skep/wire';

import type { ImageApi, PullOptions, PullResult } from './image-api.ts';

/** The manifest that a reference currently points to. */
export type ResolvedImage = Awaited<ReturnType<ImageApi['resolveDigest']>>;

/** A manifest, config or layer in the local content store. */
export interface LocalBlob {
  readonly sizeBytes: number;
  open(): Promise<FileHandle>;
  /** Returns the number of readable bytes once it exceeds `offset`. Rejects if the blob's download fails first. */
  lengthBeyond(offset: number): Promise<number>;
  /** Set only for a manifest. */
  readonly mediaType?: string | undefined;
  /** The image's digest references in registries. Set only for a manifest. */
  readonly registryNames?: readonly string[];
}

/** An image that other nodes have. */
export interface ImageAtNodes {
  /** The requested reference, which also becomes the local name. */
  readonly reference: string;
  readonly manifest: string;
  /** Nearest first. */
  readonly nodes: readonly ImagePeer[];
}

/** Transfers images between this engine and other nodes. */
export interface SharedImages {
  list(): readonly NodeImage[];
  /** Returns a blob that is stored or is being downloaded. Waits up to `waitMs` for its download to start. */
  findBlob(digest: string, waitMs?: number): Promise<LocalBlob | undefined>;
  /** Downloads an image from several nodes in parallel. Calls `failed` for each node whose transfer failed. */
  fetch(
    image: ImageAtNodes,
    options: Pick<PullOptions, 'onProgress' | 'signal'> & { readonly failed?: (nodeId: string) => void },
  ): Promise<PullResult>;
  /** Returns the image's digest and platforms without downloading it. */
  describe(image: ImageAtNodes): Promise<ResolvedImage>;
  /** Sets the cluster to share images with, or undefined for none. */
  join(cluster: ClusterImages | undefined): void;
}

/** What the cluster needs of a node's images. The sets hold image IDs. See `SpareImagesResponse`. */
export interface ImageNeeds {
  readonly spare: ReadonlySet<string>;
  readonly unneeded: ReadonlySet<string>;
  readonly superseded: ReadonlySet<string>;
}

/** The cluster operations that the engine needs to share images. */
export interface ClusterImages {
  /**
   * Pulls an image from other nodes after the registry pull failed with `cause`. @throws `cause` if no other node has
   * it.
   */
  pullFromPeers(
    reference: string,
    options: Pick<PullOptions, 'onProgress' | 'signal'>,
    cause: unknown,
  ): Promise<PullResult>;
  /**
   * Resolves a reference that is not local. Returns undefined if a registry should resolve it.
   * @throws SwarmError `failed_precondition` if nodes have different images under this name.
   */
  resolve(reference: string): Promise<ResolvedImage | undefined>;
  /** Resolves once the current local images have been reported to the leader, or the report has failed. */
  flushed(): Promise<void>;
  /** Returns undefined if no leader responds. See `spareImages` for `isRequested`. */
  needs(imageIds: readonly string[], isRequested?: boolean): Promise<ImageNeeds | undefined>;
}
