import type { ConnectionOptions, TLSSocket } from 'node:tls';

import type { NodeImage } from '@skep/wire';

import type { ImageApi, PullOptions, PullResult } from './image-api.ts';

/** What a name means by now. */
export type ResolvedImage = Awaited<ReturnType<ImageApi['resolveDigest']>>;

/** A manifest, configuration or layer of an image that is here. */
export interface HeldBlob {
  readonly path: string;
  readonly sizeBytes: number;
  /** Of a manifest only. */
  readonly mediaType?: string | undefined;
  /** Of a manifest only: under which names with digests registries have its image. */
  readonly registryNames?: readonly string[];
}

/** Another node that has an image. */
export interface ImageSourceNode {
  readonly id: string;
  /** host:port */
  readonly addr: string;
  readonly tls: ConnectionOptions;
  /** Why the other end is not this node; asked before anything is sent. */
  readonly refuse: (socket: TLSSocket) => Error | undefined;
}

/** An image that other nodes have. */
export interface ImageAtNodes {
  /** What it was asked for by, and is called here. */
  readonly reference: string;
  readonly manifest: string;
  /** The nearest first. */
  readonly nodes: readonly ImageSourceNode[];
}

/** Images between this engine and those of other nodes. */
export interface SharedImages {
  /** All that are here. */
  list(): readonly NodeImage[];
  /** Undefined when it is not here. Layers are given before the rest of their image has come. */
  findBlob(digest: string): Promise<HeldBlob | undefined>;
  /** Brings an image here, from several nodes at once. `failed` is told of each node that did not give what it should. */
  fetch(
    image: ImageAtNodes,
    options: Pick<PullOptions, 'onProgress' | 'signal'> & { readonly failed?: (nodeId: string) => void },
  ): Promise<PullResult>;
  /** What such an image is, without bringing it here. */
  describe(image: ImageAtNodes): Promise<ResolvedImage>;
  /** The cluster whose images this engine has from now on; undefined: none. */
  join(cluster: ClusterImages | undefined): void;
}

/** What the engine asks the cluster that its host is in. */
export interface ClusterImages {
  /** Brings an image here that its registry did not give for this cause. @throws the cause when no other node has it. */
  pullInstead(
    reference: string,
    options: Pick<PullOptions, 'onProgress' | 'signal'>,
    cause: unknown,
  ): Promise<PullResult>;
  /**
   * What a name means that is not here; undefined when it is for a registry to say.
   * @throws SwarmError `failed_precondition` when it means different images on different nodes.
   */
  resolve(reference: string): Promise<ResolvedImage | undefined>;
  /** Resolves when the cluster has heard of all images that are here now, or cannot be told. */
  told(): Promise<void>;
  /** Those of these images (ids) that the cluster can do without here; undefined when no leader responds. See `spareImages` for `isRequested`. */
  spare(imageIds: readonly string[], isRequested?: boolean): Promise<ReadonlySet<string> | undefined>;
}
