import type { ChannelPeer } from '../channel.ts';

/** Connection events from the Raft thread to the main thread. */
export type ChannelEvent =
  | {
      readonly op: 'open';
      readonly id: number;
      readonly path: string;
      readonly query: Readonly<Record<string, string>>;
      readonly peer: ChannelPeer | undefined;
      readonly remoteAddress: string;
    }
  | { readonly op: 'frame'; readonly id: number; readonly data: Uint8Array }
  /** Acknowledges sent bytes that were written to the socket. See `AckBatcher`. */
  | { readonly op: 'sent'; readonly id: number; readonly bytes: number }
  | { readonly op: 'closed'; readonly id: number; readonly code: number; readonly reason: string };

/** Connection commands from the main thread to the Raft thread. */
export type ChannelCommand =
  | { readonly op: 'serve'; readonly path: string }
  | { readonly op: 'send'; readonly id: number; readonly data: Uint8Array }
  /** Acknowledges received bytes that the handler has consumed. */
  | { readonly op: 'consumed'; readonly id: number; readonly bytes: number }
  | { readonly op: 'close'; readonly id: number; readonly code: number; readonly reason: string };

/** The maximum of unconsumed bytes. Beyond it, the socket is paused. */
export const RECEIVE_WINDOW_BYTES = 1024 * 1024;
