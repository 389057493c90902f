import { z } from 'zod';

import { endpoint } from '../schemas/endpoint.ts';
import { HostUserView, NodeResult, hostPage, nodeShape } from '../schemas/host-lists.ts';
import { QueryFlag, QueryList, Ref, listShape } from '../schemas/query.ts';

/** An image, merged across the nodes that have it. */
export const ImageView = z.object({
  /** The digest of the image configuration, `sha256:...`. */
  id: z.string(),
  /** The tags from all nodes, such as `nginx:1.27`. */
  tags: z.array(z.string()),
  digests: z.array(z.string()),
  createdAtMs: z.number(),
  /** The unpacked size. A node stores shared layers only once. */
  sizeBytes: z.number(),
  architecture: z.string(),
  os: z.string(),
  labels: z.record(z.string(), z.string()),
  nodes: z.array(z.object({ ...nodeShape, tags: z.array(z.string()), usedBy: z.array(HostUserView) })),
  /** The services that run it or reference it by name. */
  services: z.array(z.object({ id: z.string(), name: z.string() })),
  /** No container uses it and no service references it. */
  isUnused: z.boolean(),
  /** Whether a registry is known to have it. */
  isInRegistry: z.boolean().optional(),
  /** Tags that refer to a different image on another node. */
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
    scope: 'cluster',
    query: z.strictObject({
      ...listShape,
      /** Node IDs or names. Defaults to all nodes. */
      node: QueryList.optional(),
      unused: QueryFlag.optional(),
    }),
    response: hostPage(ImageView),
  }),
  listImageTags: endpoint({
    method: 'GET',
    path: '/images/:repository/tags',
    tag: 'images',
    summary:
      'List the tags of a repository in its registry, newest versions first, with the stored credentials',
    access: 'service.write',
    scope: 'project',
    isAtLeader: true,
    params: z.strictObject({
      /** Such as `nginx` or `registry.example.com/team/app`. A tag or digest is ignored. */
      repository: ImageName.max(512),
    }),
    query: z.strictObject({
      /** Also uses the registry credentials of this service. */
      service: Ref.optional(),
    }),
    response: z.object({
      tags: z.array(z.string()),
      /** The repository has more than the 10,000 tags that are listed. */
      isTruncated: z.boolean(),
    }),
  }),
  pullImage: endpoint({
    method: 'POST',
    path: '/images/pull',
    tag: 'images',
    summary:
      'Pull an image on nodes with the registry credentials of the cluster, or copy it from the node `from`. Returns within 15 seconds; repeat the request until `isDone` is true for every node',
    access: 'image.write',
    scope: 'cluster',
    body: z.strictObject({
      image: ImageName,
      /** Node IDs or names. Defaults to every ready node. */
      nodes: z.array(Ref).min(1).max(1000).optional(),
      /**
       * The source node, whose image need not be in a registry. The other nodes get exactly that image under the same
       * name. `*` selects the image on which all nodes agree for the name. If absent, each node does a normal pull.
       */
      from: Ref.optional(),
    }),
    response: z.object({
      nodes: z.array(
        NodeResult.extend({
          /** Also true after a failure. */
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
    scope: 'cluster',
    params: z.strictObject({ image: z.string().min(1).max(1024) }),
    query: z.strictObject({
      /** Node IDs or names. Defaults to every node that has the image. */
      node: QueryList.optional(),
      /** Removes the image even if it has several tags or stopped containers use it. */
      force: QueryFlag.optional(),
    }),
    response: z.object({ nodes: z.array(NodeResult) }),
  }),
};
