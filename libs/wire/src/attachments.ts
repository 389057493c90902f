import { z } from 'zod';

import { ErrorRecordSchema } from './error-record.ts';
import { WireNetwork } from './network-state.ts';

/**
 * Maximum standalone containers per node on cluster networks. The node and all its attachments must fit in one Raft
 * entry.
 */
export const ATTACHED_CONTAINERS_MAX = 190;

const Name = z.string().min(1).max(256);

/**
 * A standalone container and its requested attachments. These schemas ignore unknown fields, for forward compatibility.
 */
export const WireContainer = z.object({
  containerId: z.string().max(128),
  name: Name,
  isRunning: z.boolean(),
  networks: z
    .array(
      z.object({
        /** Name or ID. */
        network: Name,
        /**
         * The requested IP address, without prefix length. If absent, the container keeps its address or gets a free
         * one.
         */
        address: z.string().max(64).optional(),
        aliases: z.array(Name).max(100),
      }),
    )
    .max(100),
});
export type WireContainer = z.infer<typeof WireContainer>;

/** The complete list for the node. The addresses of omitted containers are released. */
export const AttachmentsRequest = z.object({
  t: z.literal('attachments'),
  containers: z.array(WireContainer).max(ATTACHED_CONTAINERS_MAX),
});

/** Resolves a network name or ID for a node that is not on the network. Any manager can serve it. */
export const FindNetworkRequest = z.object({ t: z.literal('network'), network: Name });

/** The result of one requested attachment. `network` echoes the request, and `given` is the allocation. */
export const WireAttachmentResult = z.object({
  containerId: z.string(),
  network: z.string(),
  given: z.object({ networkId: z.string(), networkName: z.string(), address: z.string() }).optional(),
  /** Set instead of `given` if the allocation failed. */
  error: ErrorRecordSchema.optional(),
});
export type WireAttachmentResult = z.infer<typeof WireAttachmentResult>;

export const AttachmentsResponse = z.object({
  t: z.literal('attached'),
  places: z.array(WireAttachmentResult),
});

/** Has no network if none matches, or if the match is not attachable. */
export const FindNetworkResponse = z.object({
  t: z.literal('network'),
  network: z.object(WireNetwork.shape).optional(),
});
