import { z } from 'zod';

import { endpoint } from '../schemas/endpoint.ts';
import { MissingNode, NodeResult, nodeShape } from '../schemas/host-lists.ts';
import { QueryFlag, QueryList } from '../schemas/query.ts';

const Kind = z.enum(['container', 'image', 'volume', 'buildCache', 'logs']);

/** An unused container, image or volume, the unused build cache of a node, or the retained logs of a task. */
export const PruneItem = z.object({
  kind: Kind,
  ...nodeShape,
  id: z.string(),
  name: z.string(),
  /** The space reclaimed, assuming that the preceding items are removed too. Absent if unknown. */
  freesBytes: z.number().optional(),
});
export type PruneItem = z.infer<typeof PruneItem>;

/** The disk usage of one kind of object on one node. */
export const DiskUsageRow = z.object({
  ...nodeShape,
  kind: Kind,
  count: z.int(),
  sizeBytes: z.number(),
  /** The space that a prune with all options would free. */
  reclaimableBytes: z.number(),
  /** The number of objects whose size is unknown. If it is present, the sizes are lower bounds. */
  unmeasured: z.int().optional(),
});
export type DiskUsageRow = z.infer<typeof DiskUsageRow>;

export const pruneEndpoints = {
  getDiskUsage: endpoint({
    method: 'GET',
    path: '/disk-usage',
    tag: 'nodes',
    summary: 'Get the disk usage of containers, images, volumes, build cache and logs on each node',
    access: 'node.read',
    scope: 'cluster',
    query: z.strictObject({
      /** Node IDs or names. Defaults to all nodes. */
      node: QueryList.optional(),
    }),
    response: z.object({ items: z.array(DiskUsageRow), missing: z.array(MissingNode) }),
  }),
  planPrune: endpoint({
    method: 'GET',
    path: '/prune',
    tag: 'nodes',
    summary:
      'List stopped containers, unused images and unused volumes, with the space that pruning would reclaim',
    access: 'node.read',
    scope: 'cluster',
    query: z.strictObject({
      /** Node IDs or names. Defaults to all nodes. */
      node: QueryList.optional(),
      /** Defaults to `container`, `image` and `volume`. */
      kind: z
        .union([Kind, z.array(Kind)])
        .transform((value) => (typeof value === 'string' ? [value] : value))
        .optional(),
      /** Includes named volumes. */
      named: QueryFlag.optional(),
      /** Excludes tagged images that exist in no registry. Defaults to true. */
      keepLocalImages: QueryFlag.optional(),
    }),
    response: z.object({
      items: z.array(PruneItem),
      freesBytes: z.number(),
      missing: z.array(MissingNode),
    }),
  }),
  pruneHosts: endpoint({
    method: 'POST',
    path: '/prune',
    tag: 'nodes',
    summary: 'Remove the listed items of a prune plan, except those that are now in use',
    // Each item also requires the permission for its kind: `container.write` (also for logs),
    // `image.write` (also for the build cache) or `volume.write`.
    access: 'node.read',
    scope: 'cluster',
    body: z.strictObject({
      items: z
        .array(z.strictObject({ kind: Kind, nodeId: z.string().max(64), id: z.string().min(1).max(1024) }))
        .min(1)
        .max(1000),
      /** Also removes tagged images that exist in no registry, and may be the only copy. */
      force: z.boolean().optional(),
    }),
    response: z.object({ items: z.array(NodeResult.extend({ kind: Kind, id: z.string() })) }),
    example: { items: [{ kind: 'volume', nodeId: '2hq5xk0v4m1n', id: 'old-data' }] },
  }),
};
