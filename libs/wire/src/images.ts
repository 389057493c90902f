import { z } from 'zod';

/** The default port on which a node serves images to its peers. */
export const IMAGE_PORT_DEFAULT = 7946;

const Digest = z.string().max(200);
const Reference = z.string().min(1).max(1024);

/** An image on a node. These schemas ignore unknown fields, for forward compatibility. */
export const NodeImage = z.object({
  /** The config digest, which is Docker's image ID. */
  id: Digest,
  /** The digest of the node's manifest. Peers fetch the image by it. */
  manifest: Digest,
  /** Fully qualified tags: `docker.io/library/app:latest`. */
  names: z.array(z.string().max(1024)).max(1000),
  /**
   * Fully qualified repo digests: `docker.io/library/app@sha256:…`. Empty if no registry is known to have the image.
   */
  digests: z.array(z.string().max(1024)).max(1000),
  /** The repositories in which an image without tags and repo digests had a name. They show its project. */
  formerRepositories: z.array(z.string().max(1024)).max(1000).optional(),
  /** For example `linux/amd64`. */
  platform: z.string().max(100),
  sizeBytes: z.int().nonnegative(),
  /** Build time from the image configuration. */
  createdAtMs: z.int().optional(),
});
export type NodeImage = z.infer<typeof NodeImage>;

/** The complete image list of a node, sent after each change. */
export const ImageReport = z.object({
  t: z.literal('images'),
  /** The port of the node's peer image server. Absent if it does not serve images. */
  port: z.int().min(1).max(65_535).optional(),
  images: z.array(NodeImage).max(10_000),
});
export type ImageReport = z.infer<typeof ImageReport>;

/** Asks where to pull an image from. The node repeats it after a wait, and after a source has failed. */
export const FindImageRequest = z.object({
  t: z.literal('findImage'),
  image: Reference,
  /** Nodes that failed to provide the image. */
  failedNodes: z.array(z.string()).max(1000),
  hasRegistryFailed: z.boolean(),
  /** The node can pull through a relay and act as one. */
  canRelay: z.boolean().optional(),
});

/** Resolves a name to a manifest digest, for pinning. */
export const ResolveImageRequest = z.object({ t: z.literal('nameImage'), image: Reference });

/** Asks which of these images (by ID) the cluster does not need on this node. */
export const SpareImagesRequest = z.object({
  t: z.literal('spareImages'),
  images: z.array(Digest).max(10_000),
  /** A user wants to remove them, so a name alone does not keep an image. */
  isRequested: z.boolean().optional(),
});

export const ImageSource = z.object({
  nodeId: z.string(),
  /** host:port */
  addr: z.string(),
  /** The preferred source: a node that is pulling the image and forwards it as it arrives. */
  isRelay: z.boolean().optional(),
});
export type ImageSource = z.infer<typeof ImageSource>;

/** Repeat the request after this time: another node is pulling the image, or some nodes have not reported yet. */
const Wait = z.object({ t: z.literal('wait'), afterMs: z.int().positive().max(60_000) });

export const FindImageResponse = z.discriminatedUnion('t', [
  /** Nodes that have the image, best first, then nodes that are pulling it and serve the layers they have so far. */
  z.object({ t: z.literal('nodes'), manifest: Digest, sources: z.array(ImageSource).min(1).max(16) }),
  /** Grants the registry pull lease, until the node reports the image or closes this connection. */
  z.object({ t: z.literal('registry') }),
  Wait,
]);

export const ResolveImageResponse = z.discriminatedUnion('t', [
  /** Has no manifest if no node has the image, or if the nodes have only the registry's version. */
  z.object({ t: z.literal('named'), manifest: Digest.optional() }),
  Wait,
]);

export const SpareImagesResponse = z.object({
  t: z.literal('spare'),
  /** The images whose copy on this node can be removed. */
  images: z.array(Digest).max(10_000),
  /** The images that no service, rollback or stack revision needs. */
  unneeded: z.array(Digest).max(10_000).optional(),
  /** Those of `unneeded` that have, for each tag, a newer image of the same repository that is needed. */
  superseded: z.array(Digest).max(10_000).optional(),
});
