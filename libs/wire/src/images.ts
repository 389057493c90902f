import { z } from 'zod';

import { ErrorRecordSchema } from './error-record.ts';

/** Where a node gives images to others, unless it is configured otherwise. */
export const IMAGE_PORT_DEFAULT = 7946;

/** Path of the manager port where a node asks about images: one question after the other, for as long as it needs. */
export const IMAGE_PLACE_PATH = '/images/place';

const Digest = z.string().max(200);
const Reference = z.string().min(1).max(1024);

/** The forms may grow: what one side does not know it passes over. */
export const NodeImage = z.object({
  /** Digest of the configuration: Docker's image id. */
  id: Digest,
  /** Digest of the manifest that the node has. Other nodes fetch the image by it. */
  manifest: Digest,
  /** In full, with tags: `docker.io/library/app:latest`. */
  names: z.array(z.string().max(1024)).max(1000),
  /** In full, as registries have them: `docker.io/library/app@sha256:…`. None: no registry is known to have it. */
  digests: z.array(z.string().max(1024)).max(1000),
  /** `linux/amd64`. */
  platform: z.string().max(100),
  /** Of what has to be fetched. */
  sizeBytes: z.int().nonnegative(),
  /** Build time from the image configuration. Agents up to 0.2.0 do not send it. */
  createdAtMs: z.int().optional(),
});
export type NodeImage = z.infer<typeof NodeImage>;

/** All images of a node, told anew after each change. Only for managers with the gate `imageSharing`. */
export const ImageReport = z.object({
  t: z.literal('images'),
  /** Where it gives them to others; absent: it does not. */
  port: z.int().min(1).max(65_535).optional(),
  images: z.array(NodeImage).max(10_000),
});
export type ImageReport = z.infer<typeof ImageReport>;

/** A node's question to the leader about images. */
export const ImageQuestion = z.discriminatedUnion('t', [
  /** Where to get an image from. Asked again after a wait, and when what the answer named has failed. */
  z.object({
    t: z.literal('findImage'),
    image: Reference,
    /** Nodes that did not give it, and whether its registry did not. */
    failedNodes: z.array(z.string()).max(1000),
    hasRegistryFailed: z.boolean(),
  }),
  /** Which image a name means, for whoever wants to write it down by its digest. */
  z.object({ t: z.literal('nameImage'), image: Reference }),
  /** Which of these images (ids) the cluster can do without on this node. */
  z.object({
    t: z.literal('spareImages'),
    images: z.array(Digest).max(10_000),
    /** A user wants to remove them, so a name alone does not keep an image. */
    isRequested: z.boolean().optional(),
  }),
]);
export type ImageQuestion = z.infer<typeof ImageQuestion>;

export const ImageSource = z.object({
  nodeId: z.string(),
  /** host:port */
  addr: z.string(),
});
export type ImageSource = z.infer<typeof ImageSource>;

export const ImageAnswer = z.discriminatedUnion('t', [
  /** Other nodes have it; the nearest first. Behind them those that are getting it, which give on what they have so far. */
  z.object({ t: z.literal('nodes'), manifest: Digest, sources: z.array(ImageSource).min(1).max(16) }),
  /** The node may ask the registry. Its turn lasts as long as this connection, or until it has the image. */
  z.object({ t: z.literal('registry') }),
  /** Another node is asking the registry for it: ask here again after this time. */
  z.object({ t: z.literal('wait'), afterMs: z.int().positive().max(60_000) }),
  /** The answer to `nameImage`; absent: no node has such an image, or only as its registry has it. */
  z.object({ t: z.literal('named'), manifest: Digest.optional() }),
  z.object({ t: z.literal('spare'), images: z.array(Digest).max(10_000) }),
  /** `failed_precondition` with the reason `image.ambiguous`: the name means different images on different nodes. */
  z.object({ t: z.literal('refused'), error: ErrorRecordSchema }),
]);
export type ImageAnswer = z.infer<typeof ImageAnswer>;
