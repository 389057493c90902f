import type { MessagePort } from 'node:worker_threads';

import type { Logger } from 'pino';
import type { WebSocket } from 'ws';

import { trackCopiedBytes } from '@skep/io/buffer-gc';
import { RPC_ENDPOINTS } from '@skep/wire';

import { CLOSE_OVERLOADED, QUEUE_BYTES_MAX } from '../channel.ts';
import { startKeepalive } from '../keepalive.ts';
import { serverPath, type AcceptedSocket, type ServerPath } from '../manager-server.ts';
import { AckBatcher } from './ack-batcher.ts';
import { RECEIVE_WINDOW_BYTES, type ChannelCommand, type ChannelEvent } from './channel-protocol.ts';
import { PacedWriter } from './paced-writer.ts';
import { SENT_ACK_BYTES } from './send-window.ts';

interface Bridged {
  readonly socket: WebSocket;
  readonly writer: PacedWriter;
  /** Bytes posted to the main thread that it has not consumed yet. */
  unconsumedBytes: number;
}

/** The Raft thread's end of the channels. Relays frames between sockets and the main thread. */
export class ChannelBridge {
  readonly #port: MessagePort;
  readonly #logger: Logger;
  readonly #served = new Set<string>();
  readonly #channels = new Map<number, Bridged>();
  #lastId = 0;

  constructor(port: MessagePort, logger: Logger) {
    this.#port = port;
    this.#logger = logger;
    port.on('message', (command: ChannelCommand) => {
      this.#onCommand(command);
    });
  }

  /** Returns the rules of a path, or undefined while the main thread does not serve it. */
  pathOf(path: string): ServerPath | undefined {
    const endpoint = Object.values(RPC_ENDPOINTS).find((each) => each.path === path);
    return endpoint !== undefined && this.#served.has(path)
      ? serverPath(endpoint, (accepted) => this.#accept(accepted))
      : undefined;
  }

  #post(event: ChannelEvent): void {
    this.#port.postMessage(event);
  }

  #accept({ socket, path, query, peer, remoteAddress }: AcceptedSocket): void {
    this.#lastId += 1;
    const id = this.#lastId;
    const sent = new AckBatcher((bytes) => this.#post({ op: 'sent', id, bytes }), SENT_ACK_BYTES);
    const writer = new PacedWriter(socket, (bytes) => sent.add(bytes));
    const channel: Bridged = { socket, writer, unconsumedBytes: 0 };
    this.#channels.set(id, channel);
    startKeepalive(socket, { isHeldBack: () => socket.isPaused });
    this.#post({ op: 'open', id, path, query, peer, remoteAddress });
    socket.on('message', (data: Buffer) => {
      channel.unconsumedBytes += data.length;
      trackCopiedBytes(data.length);
      if (channel.unconsumedBytes > RECEIVE_WINDOW_BYTES) {
        socket.pause();
      }
      // Copy the frame: its buffer may be shared with other frames.
      const copy = new Uint8Array(data);
      this.#port.postMessage({ op: 'frame', id, data: copy } satisfies ChannelEvent, [copy.buffer]);
    });
    socket.on('close', (code, reason) => {
      this.#channels.delete(id);
      this.#post({ op: 'closed', id, code, reason: reason.toString() });
    });
  }

  #onCommand(command: ChannelCommand): void {
    if (command.op === 'serve') {
      this.#served.add(command.path);
      return;
    }
    const channel = this.#channels.get(command.id);
    if (channel === undefined) {
      return;
    }
    switch (command.op) {
      case 'send':
        this.#send(command.id, channel, command.data);
        break;
      case 'consumed':
        channel.unconsumedBytes -= command.bytes;
        if (channel.socket.isPaused && channel.unconsumedBytes <= RECEIVE_WINDOW_BYTES / 2) {
          channel.socket.resume();
        }
        break;
      case 'close':
        // A paused socket would never see the other end's close frame.
        channel.socket.resume();
        channel.writer.flush();
        channel.socket.close(command.code, command.reason);
        break;
    }
  }

  #send(id: number, channel: Bridged, data: Uint8Array): void {
    if (channel.writer.unwrittenBytes > QUEUE_BYTES_MAX) {
      this.#logger.warn({ channelId: id }, 'closed a channel because the peer is not reading');
      channel.socket.close(CLOSE_OVERLOADED, 'send queue is full');
      return;
    }
    trackCopiedBytes(data.length);
    channel.writer.write(data);
  }

  close(): void {
    for (const channel of this.#channels.values()) {
      channel.socket.terminate();
    }
    this.#port.close();
  }
}
