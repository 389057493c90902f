import { z } from 'zod';

import { UnixPeer } from '@skep/model';

/** The header in which swarmd names the process on a local socket to its manager, as base64url of JSON. */
export const PEER_HEADER = 'x-skep-peer';

export const SOCKET_AUDIT_BATCH_MAX = 200;
export const SOCKET_AUDIT_TEXT_MAX = 500;

const Text = z.string().max(SOCKET_AUDIT_TEXT_MAX);

/** A request on `docker.sock` or `skep.sock` that acts on the host. */
export const SocketRequest = z.object({
  id: z.string().max(64),
  /** By the node's clock. */
  atMs: z.int().min(0).max(8e15),
  /** Fixed, so that a node cannot forge the entries of cluster changes. */
  action: z.enum(['docker.request', 'container.exec', 'host.request']),
  peer: UnixPeer.optional(),
  container: Text.optional(),
  detail: Text,
  isFailed: z.boolean().optional(),
  /** The number of later requests that did not fit into the spool. */
  droppedAfter: z.int().optional(),
});
export type SocketRequest = z.infer<typeof SocketRequest>;

export const SocketAuditRequest = z.object({
  t: z.literal('socketAudit'),
  requests: z.array(SocketRequest).max(SOCKET_AUDIT_BATCH_MAX),
});

export const SocketAuditResponse = z.object({ t: z.literal('recorded') });
