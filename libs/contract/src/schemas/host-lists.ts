import { z } from 'zod';

import { Ref, page } from './query.ts';

/** A node's ID and display name. */
export const nodeShape = { nodeId: z.string(), node: z.string() };

/** A node that is missing from a list. `down`: not ready. `timeout`: did not respond in time. `failed`: returned an error. */
export const MissingNode = z.object({
  ...nodeShape,
  code: z.enum(['down', 'timeout', 'failed']),
  reason: z.string(),
});
export type MissingNode = z.infer<typeof MissingNode>;

/** One page of items from several nodes, with the nodes that are missing. */
export function hostPage<T extends z.ZodType>(
  item: T,
): z.ZodObject<{
  items: z.ZodArray<T>;
  rev: z.ZodInt;
  next: z.ZodOptional<z.ZodString>;
  missing: z.ZodArray<typeof MissingNode>;
}> {
  return page(item).extend({ missing: z.array(MissingNode) });
}

/** Selects a node by ID or name. `self` is the node that serves the request. */
export const NodeQuery = z.strictObject({ node: Ref });

/** A container that uses an image or a volume, with its service. */
export const HostUserView = z.object({
  containerId: z.string(),
  name: z.string(),
  isRunning: z.boolean(),
  taskId: z.string().optional(),
  serviceId: z.string().optional(),
  serviceName: z.string().optional(),
});
export type HostUserView = z.infer<typeof HostUserView>;

/** The result of a request on one node. */
export const NodeResult = z.object({
  ...nodeShape,
  /** Absent on success. */
  error: z.object({ code: z.string(), message: z.string() }).optional(),
});
export type NodeResult = z.infer<typeof NodeResult>;
