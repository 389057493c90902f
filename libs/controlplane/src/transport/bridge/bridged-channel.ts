import type { MessagePort } from 'node:worker_threads';

import { CHANNEL_FRAME_BYTES_MAX } from '@skep/wire';
import type { Logger } from 'pino';

import {
  CLOSE_ABNORMAL,
  CLOSE_NORMAL,
  CLOSE_OVERLOADED,
  CLOSE_POLICY,
  QUEUE_BYTES_MAX,
  type Channel,
  type ChannelPeer,
  type ChannelServer,
} from '../channel.ts';
import { CloseSignal } from '../close-signal.ts';
import { FrameInbox } from '../frame-inbox.ts';
import { AckBatcher } from './ack-batcher.ts';
import type { ChannelCommand, ChannelEvent } from './channel-protocol.ts';
import { SendWindow } from './send-window.ts';

type OpenEvent = Extract<ChannelEvent, { op: 'open' }>;

/** The main thread's end of a connection that the Raft thread owns. */
class BridgedChannel implements Channel {
  readonly id: number;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly peer: ChannelPeer | undefined;
  readonly remoteAddress: string;
  readonly inbox: FrameInbox;
  readonly closed = new CloseSignal();
  readonly #post: (command: ChannelCommand, transfer?: ArrayBuffer) => void;
  readonly #window: SendWindow;
  #isClosing = false;
  #onDrain: (() => void)[] = [];

  constructor(
    event: OpenEvent,
    window: SendWindow,
    post: (command: ChannelCommand, transfer?: ArrayBuffer) => void,
  ) {
    this.id = event.id;
    this.path = event.path;
    this.query = event.query;
    this.peer = event.peer;
    this.remoteAddress = event.remoteAddress;
    this.#post = post;
    this.#window = window;
    this.closed.add(() => window.remove(window.unsentBytes));
    const acks = new AckBatcher((bytes) => {
      post({ op: 'consumed', id: this.id, bytes });
    });
    this.inbox = new FrameInbox((bytes) => {
      acks.add(bytes);
    });
  }

  get isOpen(): boolean {
    return !this.#isClosing && !this.closed.isFired;
  }

  send(frame: Uint8Array): boolean {
    if (!this.isOpen) {
      return false;
    }
    if (frame.length > CHANNEL_FRAME_BYTES_MAX) {
      this.close(CLOSE_POLICY, 'a frame is too large');
      return false;
    }
    const hasSpace = this.#window.add(frame.length);
    if (this.#window.unsentBytes > QUEUE_BYTES_MAX) {
      this.close(CLOSE_OVERLOADED, 'send queue is full');
      return false;
    }
    // Copy the frame: it may be a view of a larger buffer, or shared with other channels.
    const copy = new Uint8Array(frame);
    this.#post({ op: 'send', id: this.id, data: copy }, copy.buffer);
    return hasSpace;
  }

  onDrain(callback: () => void): void {
    this.#onDrain.push(callback);
  }

  onFrame(callback: (frame: Uint8Array) => void): void {
    this.inbox.setHandler(callback);
  }

  pause(): void {
    this.inbox.pause();
  }

  resume(): void {
    this.inbox.resume();
  }

  close(code = CLOSE_NORMAL, reason = ''): void {
    if (this.isOpen) {
      this.#isClosing = true;
      this.#post({ op: 'close', id: this.id, code, reason });
    }
  }

  onClose(callback: (code: number, reason: string) => void): void {
    this.closed.add(callback);
  }

  onSent(bytes: number): void {
    if (this.#window.remove(bytes)) {
      for (const callback of this.#onDrain) {
        callback();
      }
    }
  }
}

/** The main thread's end of all non-Raft connections to the manager port. */
export class BridgedChannels implements ChannelServer {
  readonly #handlers = new Map<string, (channel: Channel) => void>();
  readonly #channels = new Map<number, BridgedChannel>();
  readonly #backlog = { unsentBytes: 0 };
  readonly #logger: Logger;
  #port: MessagePort | undefined;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  on(path: string, handler: (channel: Channel) => void): void {
    this.#handlers.set(path, handler);
    this.#post({ op: 'serve', path });
  }

  /** Connects to the thread's end. */
  attach(port: MessagePort): void {
    this.#port = port;
    port.on('message', (event: ChannelEvent) => {
      this.#onEvent(event);
    });
    for (const path of this.#handlers.keys()) {
      this.#post({ op: 'serve', path });
    }
  }

  #post(command: ChannelCommand, transfer?: ArrayBuffer): void {
    this.#port?.postMessage(command, transfer === undefined ? [] : [transfer]);
  }

  #onEvent(event: ChannelEvent): void {
    if (event.op === 'open') {
      this.#open(event);
      return;
    }
    const channel = this.#channels.get(event.id);
    switch (event.op) {
      case 'frame':
        this.#guard(channel, () => channel?.inbox.add(event.data));
        break;
      case 'sent':
        this.#guard(channel, () => channel?.onSent(event.bytes));
        break;
      case 'closed':
        this.#channels.delete(event.id);
        this.#guard(undefined, () => channel?.closed.fire(event.code, event.reason));
        break;
    }
  }

  #open(event: OpenEvent): void {
    const channel = new BridgedChannel(event, new SendWindow(this.#backlog), (command, transfer) => {
      this.#post(command, transfer);
    });
    this.#channels.set(event.id, channel);
    this.#guard(channel, () => this.#handlers.get(event.path)?.(channel));
  }

  /** A handler error closes its channel instead of crashing the process. */
  #guard(channel: BridgedChannel | undefined, run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#logger.error({ err: error, path: channel?.path }, 'a channel handler failed');
      channel?.close(CLOSE_POLICY, 'internal error');
    }
  }

  /** Closes all channels after the thread has exited. */
  detach(): void {
    this.#port?.close();
    this.#port = undefined;
    for (const channel of this.#channels.values()) {
      channel.closed.fire(CLOSE_ABNORMAL, 'the manager port is closed');
    }
    this.#channels.clear();
  }
}
