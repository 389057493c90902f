import { z } from 'zod';

import { ErrorRecordSchema } from './error-record.ts';
import { WireNetwork } from './network-state.ts';

/** Containers of one node on networks of the cluster at most: the node and all of them must go in one entry of the log. */
export const ATTACHED_CONTAINERS_MAX = 190;

const Name = z.string().min(1).max(256);

/** The forms may grow: what one side does not know it passes over. */
export const WireContainer = z.object({
  containerId: z.string().max(128),
  name: Name,
  isRunning: z.boolean(),
  networks: z
    .array(
      z.object({
        /** Name or id. */
        network: Name,
        /** Plain; absent: any, or the one that it has. */
        address: z.string().max(64).optional(),
        aliases: z.array(Name).max(100),
      }),
    )
    .max(100),
});
export type WireContainer = z.infer<typeof WireContainer>;

/** All of them: what is not named has no address any more. */
export const AttachmentsRequest = z.object({
  t: z.literal('attachments'),
  containers: z.array(WireContainer).max(ATTACHED_CONTAINERS_MAX),
});

/** Which network a name or an id means, for a host that is not on it. Every manager answers. */
export const FindNetworkRequest = z.object({ t: z.literal('network'), network: Name });

/** What became of a container's wish for a network, which is named as in the question. */
export const AttachmentPlace = z.object({
  containerId: z.string(),
  network: z.string(),
  given: z.object({ networkId: z.string(), networkName: z.string(), address: z.string() }).optional(),
  /** Instead of `given`. */
  error: ErrorRecordSchema.optional(),
});
export type AttachmentPlace = z.infer<typeof AttachmentPlace>;

export const AttachmentsResponse = z.object({ t: z.literal('attached'), places: z.array(AttachmentPlace) });

/** Has no network if none matches, or if the match is not attachable. */
export const FindNetworkResponse = z.object({
  t: z.literal('network'),
  network: z.object(WireNetwork.shape).optional(),
});
