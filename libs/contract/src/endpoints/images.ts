import { z } from 'zod';

import { endpoint } from '../endpoint.ts';
import { HostUserView, NodeResult, hostPage, onNode } from '../host-lists.ts';
import { QueryFlag, QueryList, Ref, listShape } from '../query.ts';

/** An image, once for all nodes that have it. */
export const ImageView = z.object({
  /** `sha256:...` of its configuration. */
  id: z.string(),
  /** Names of any of the nodes, such as `nginx:1.27`. */
  tags: z.array(z.string()),
  digests: z.array(z.string()),
  createdAtMs: z.number(),
  /** Unpacked. Images of a node that have layers in common keep them once. */
  sizeBytes: z.number(),
  architecture: z.string(),
  os: z.string(),
  labels: z.record(z.string(), z.string()),
  nodes: z.array(z.object({ ...onNode, tags: z.array(z.string()), usedBy: z.array(HostUserView) })),
  /** Services whose tasks run it, or that ask for it by name. */
  services: z.array(z.object({ id: z.string(), name: z.string() })),
  /** No container has it, and no service asks for it. */
  isUnused: z.boolean(),
  /** Whether a registry is known to have it. Older managers do not say this, nor the next. */
  isInRegistry: z.boolean().optional(),
  /** Those of its tags that mean another image on another node. */
  ambiguousTags: z.array(z.string()).optional(),
});
export type ImageView = z.infer<typeof ImageView>;

const ImageName = z
  .string()
  .min(1)
  .max(1024)
  .regex(/^[^\s-]\S*$/, 'must be an image reference, such as nginx:1.27');

export const imageEndpoints = {
  listImages: endpoint({
    method: 'GET',
    path: '/images',
    tag: 'images',
    summary: 'List images on all or selected nodes, with the containers and services that use them',
    access: 'node.read',
    query: z.strictObject({
      ...listShape,
      /** Ids or names; absent: all nodes. */
      node: QueryList.optional(),
      unused: QueryFlag.optional(),
    }),
    response: hostPage(ImageView),
  }),
  pullImage: endpoint({
    method: 'POST',
    path: '/images/pull',
    tag: 'images',
    summary:
      'Pull an image on nodes with the registry credentials of the cluster, or copy it from the node `from`. Returns within 15 seconds; repeat the request until `isDone` is true for every node',
    access: 'image.write',
    body: z.strictObject({
      image: ImageName,
      /** Ids or names; absent: every node that is ready. */
      nodes: z.array(Ref).min(1).max(1000).optional(),
      /**
       * The node whose image is meant, which need not be in a registry; `*`: the one image that all nodes mean by the name. The
       * others get exactly that one, under the same name. Absent: what a pull on each node finds.
       */
      from: Ref.optional(),
    }),
    response: z.object({
      nodes: z.array(
        NodeResult.extend({
          /** Also true when it failed. */
          isDone: z.boolean(),
          status: z.string(),
          currentBytes: z.number().optional(),
          totalBytes: z.number().optional(),
        }),
      ),
    }),
    example: { image: 'nginx:1.27', nodes: ['worker-1', 'worker-2'] },
  }),
  removeImage: endpoint({
    method: 'DELETE',
    path: '/images/:image',
    tag: 'images',
    summary: 'Remove an image from nodes by ID, or remove one of its tags',
    access: 'image.write',
    params: z.strictObject({ image: z.string().min(1).max(1024) }),
    query: z.strictObject({
      /** Ids or names; absent: every node that has it. */
      node: QueryList.optional(),
      /** Also with several names, or when stopped containers have it. */
      force: QueryFlag.optional(),
    }),
    response: z.object({ nodes: z.array(NodeResult) }),
  }),
};
