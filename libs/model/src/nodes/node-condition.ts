import { z } from 'zod';

/** A condition as an agent or the leader observes it. */
export const ObservedCondition = z.strictObject({
  /** An open set, so that older clients accept new kinds. The reason code is `node.<kind>`. */
  kind: z.string().regex(/^[a-z][A-Za-z0-9]{0,63}$/),
  /** Values for the message of the reason. */
  params: z.record(z.string().max(64), z.string().max(1024)).optional(),
});
export type ObservedCondition = z.infer<typeof ObservedCondition>;

/** A current problem of a node, such as a full disk. A healthy node has no conditions. */
export const NodeCondition = z.strictObject({ ...ObservedCondition.shape, sinceMs: z.int() });
export type NodeCondition = z.infer<typeof NodeCondition>;

/** The kinds that result from the data path probe. The node does not receive packets from the nodes in `peerIds`. */
export const DATA_PATH_CONDITIONS: readonly string[] = ['dataPathBlocked', 'dataPathMtu'];

export function conditionOf(
  node: { readonly status: { readonly conditions?: readonly NodeCondition[] | undefined } } | undefined,
  kind: string,
): NodeCondition | undefined {
  return node?.status.conditions?.find((condition) => condition.kind === kind);
}
