import { z } from 'zod';

const PEERS_MAX = 10_000;
const NodeId = z.string().max(64);

/** The peers whose probes do not reach a node. */
export const DataPathResult = z.strictObject({
  /** Nothing arrives from these peers. Includes peers that do not probe. */
  silent: z.array(NodeId).max(PEERS_MAX),
  /** Only small probes arrive from these peers. The sizes are those of the underlay's IP packets. */
  limited: z
    .array(z.strictObject({ nodeId: NodeId, lostBytes: z.int(), passedBytes: z.int() }))
    .max(PEERS_MAX),
});
export type DataPathResult = z.infer<typeof DataPathResult>;

/** Sent once per session, after each change, and repeatedly while there are failures. No `result`: the node cannot probe. */
export const DataPathReport = z.strictObject({ t: z.literal('dataPath'), result: DataPathResult.optional() });
export type DataPathReport = z.infer<typeof DataPathReport>;
