import { z } from 'zod';

import { ErrorRecordSchema } from '@skep/wire';

import { Bytes, StreamInputMessage, StreamItem, StreamRequest } from './stream-api.ts';

/** A REST request that a follower forwards to the leader. */
export interface ForwardedRequest {
  readonly method: string;
  /** Includes the query string. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** The caller, as authenticated by the follower. A JSON value whose form the edge defines. */
  readonly principal?: unknown;
}

export interface ForwardedResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

/** `fromNodeId` comes from the certificate of the forwarding follower. */
export type ForwardedRequestHandler = (
  request: ForwardedRequest,
  fromNodeId: string,
) => Promise<ForwardedResponse>;

/** The maximum body size of a forwarded request or its response. */
export const FORWARD_BODY_BYTES_MAX = 10 * 1024 * 1024;

const Headers = z.record(z.string(), z.string());

/** On `/channel?kind=forward`, from a follower to the leader. */
export const FollowerMessage = z.discriminatedUnion('t', [
  /** Sent after connecting and after each change. */
  z.strictObject({ t: z.literal('announce'), apiUrl: z.string().max(2048).optional() }),
  z.strictObject({
    t: z.literal('request'),
    id: z.int().positive(),
    /** The leader's term as the sender knows it. The request must not be executed in any other term. */
    term: z.int().nonnegative(),
    method: z.string().max(16),
    path: z.string().max(65_536),
    headers: Headers,
    body: Bytes.optional(),
    principal: z.unknown().optional(),
  }),
  /** Digest of the sender's state at a log index, to be compared with the leader's. */
  z.strictObject({ t: z.literal('digest'), logIndex: z.int().positive(), digest: z.string().max(128) }),
]);
export type FollowerMessage = z.infer<typeof FollowerMessage>;

/** On `/channel?kind=forward`, from the leader to a follower. */
export const LeaderMessage = z.discriminatedUnion('t', [
  z.strictObject({
    t: z.literal('answer'),
    id: z.int().positive(),
    status: z.int().min(100).max(599),
    headers: Headers,
    body: Bytes,
  }),
  z.strictObject({ t: z.literal('error'), id: z.int().positive(), error: ErrorRecordSchema }),
  /** The follower's state has diverged, so it must stop. */
  z.strictObject({ t: z.literal('diverged'), logIndex: z.int().positive(), digest: z.string().max(128) }),
]);
export type LeaderMessage = z.infer<typeof LeaderMessage>;

/** On `/channel?kind=stream`, from a follower to the leader: `open` first, then input. */
export const StreamClientMessage = z.discriminatedUnion('t', [
  z.strictObject({ t: z.literal('open'), request: StreamRequest }),
  StreamInputMessage,
]);

/** On `/channel?kind=stream`, from the leader to a follower. The leader closes after `end` or `error`. */
export const StreamServerMessage = z.discriminatedUnion('t', [
  z.strictObject({ t: z.literal('opened') }),
  z.strictObject({ t: z.literal('item'), item: StreamItem }),
  z.strictObject({ t: z.literal('end') }),
  z.strictObject({ t: z.literal('error'), error: ErrorRecordSchema }),
]);
export type StreamServerMessage = z.infer<typeof StreamServerMessage>;
