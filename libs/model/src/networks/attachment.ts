import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';
import { NetworkAttachment } from '../tasks/task.ts';

/**
 * A standalone container with addresses on cluster networks, from `docker run --network` or a Compose project on an
 * external network. It is written from its node's reports, and removed with the container or the node.
 */
export const Attachment = z.strictObject({
  ...objectMetaShape,
  nodeId: z.string(),
  containerId: z.string(),
  /** The container name, which is its primary DNS name on each network. */
  name: z.string(),
  /** A stopped container keeps its addresses, but its names do not resolve. */
  isRunning: z.boolean(),
  networks: z.array(NetworkAttachment),
});
export type Attachment = z.infer<typeof Attachment>;
