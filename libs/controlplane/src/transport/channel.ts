/** The role in a certificate. See ca/authority.ts for the organizational units. */
export type PeerRole = 'manager' | 'worker';

/** The identity in the peer's certificate. Its chain, role and cluster are already verified. */
export interface ChannelPeer {
  readonly nodeId: string;
  readonly role: PeerRole;
  readonly clusterId: string;
  readonly certificatePem: string;
  /** The certificate has expired or is not yet valid, so it only identifies the peer. */
  readonly isExpired?: boolean;
}

/**
 * A WebSocket connection of the manager port, as a sequence of binary frames. Each path defines their format (CBOR by
 * convention). It represents both connections accepted in the Raft thread and those dialed from the main thread.
 */
export interface Channel {
  readonly id: number;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  /** Undefined only on `/ca/join`, the only path that needs no client certificate. */
  readonly peer: ChannelPeer | undefined;
  /** The peer's IP address. */
  readonly remoteAddress: string;
  readonly isOpen: boolean;
  /**
   * Queues a frame of at most `CHANNEL_FRAME_BYTES_MAX` and takes ownership of its bytes. Returns false above {@link
   * HIGH_WATER_BYTES}, or earlier: wait for {@link onDrain}. The channel is closed at {@link QUEUE_BYTES_MAX}. On a closed channel,
   * it does nothing and returns false.
   */
  send(frame: Uint8Array): boolean;
  /** Called when the queue has drained after {@link send} returned false. */
  onDrain(callback: () => void): void;
  /** Called for each frame, in order. Earlier frames are buffered, with backpressure. */
  onFrame(callback: (frame: Uint8Array) => void): void;
  /** Pauses {@link onFrame}. Backpressure reaches the peer after a bounded amount of data. */
  pause(): void;
  resume(): void;
  /** Flushes the queue and closes with a WebSocket close code (default 1000). */
  close(code?: number, reason?: string): void;
  /** Called once when the connection closes, or immediately if it is already closed. */
  onClose(callback: (code: number, reason: string) => void): void;
}

/** Routes non-Raft connections to the manager port by the path of their `RpcEndpoint`. */
export interface ChannelServer {
  /** Sets the handler of a path. A path without a handler returns 404. */
  on(path: string, handler: (channel: Channel) => void): void;
}

/** The queue size at which `send` signals backpressure. */
export const HIGH_WATER_BYTES = 1024 * 1024;
/** The queue size at which the channel is closed (code 1013). */
export const QUEUE_BYTES_MAX = 64 * 1024 * 1024;

/** WebSocket close codes in use (RFC 6455, section 7.4). */
export const CLOSE_NORMAL = 1000;
export const CLOSE_ABNORMAL = 1006;
export const CLOSE_POLICY = 1008;
export const CLOSE_OVERLOADED = 1013;

/** Returns the level that the peer sent in the query string. */
export function reportedLevel({ query }: Pick<Channel, 'query'>): number | undefined {
  return /^[0-9]{1,6}$/.test(query['level'] ?? '') ? Number(query['level']) : undefined;
}
