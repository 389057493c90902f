import { trackCopiedBytes } from '@skep/io/buffer-gc';
import { SwarmError, errorMessage } from '@skep/kernel';
import { decodeFrame, encodeFrame, fromWireError, toWireError } from '@skep/wire';

import { HIGH_WATER_BYTES, type Channel } from '../../transport/channel.ts';
import { StreamClientMessage, StreamServerMessage } from './channel-messages.ts';
import type { StreamChannel, StreamInput, StreamItem, StreamRequest } from './stream-api.ts';

/**
 * Input that a resumable exec session may queue. Its output needs acknowledgements, which would wait behind paused
 * input.
 */
const TERMINAL_BACKLOG_BYTES = 16 * 1024 * 1024;

/** How long a slow follower may take to read the end of a stream. */
const LINGER_MS = 3600_000;

const sendMessage = (channel: Channel, message: StreamServerMessage): boolean =>
  channel.send(encodeFrame(message));

function wireError(error: unknown): StreamServerMessage {
  return { t: 'error', error: toWireError(error) };
}

/** Serves a follower's stream connection on the leader. */
export function serveStream(channel: Channel, open: (request: StreamRequest) => StreamChannel): void {
  let stream: StreamChannel | undefined;
  let isEnded = false;
  let backlogBytes = 0;
  let backlogBytesMax = 0;
  channel.onClose(() => stream?.close());
  channel.onFrame((frame) => {
    try {
      const message = decodeFrame(StreamClientMessage, frame);
      if (message.t !== 'open') {
        const { t: type, ...content } = message;
        if (
          stream?.send({ type, ...content } as StreamInput) === false &&
          message.t === 'stdin' &&
          !isEnded
        ) {
          backlogBytes += message.data.byteLength;
          if (backlogBytes > backlogBytesMax) {
            channel.pause();
          }
        }
      } else if (stream === undefined) {
        const { request } = message;
        backlogBytesMax = isResumableExec(request) ? TERMINAL_BACKLOG_BYTES : 0;
        stream = open(request);
        stream.onDrain(() => {
          backlogBytes = 0;
          channel.resume();
        });
        pipe(stream, channel, () => {
          isEnded = true;
        });
      }
    } catch (error) {
      sendMessage(channel, wireError(error));
      channel.close();
    }
  });
}

function isResumableExec(request: StreamRequest): boolean {
  const options = request.kind === 'host' ? request.open : request;
  return 'shell' in options && options.shell !== undefined;
}

function pipe(stream: StreamChannel, channel: Channel, onEnd: () => void): void {
  sendMessage(channel, { t: 'opened' });
  channel.onDrain(() => {
    stream.resume();
  });
  let sentBytes = 0;
  stream.onItem((item) => {
    const frame = encodeFrame({ t: 'item', item });
    sentBytes += frame.byteLength;
    if (!channel.send(frame)) {
      stream.pause();
    }
  });
  stream.onClose((error) => {
    onEnd();
    sendMessage(channel, error === undefined ? { t: 'end' } : wireError(error));
    channel.resume();
    // The follower may have stopped reading, and the closing handshake would time out before it has the rest.
    if (sentBytes > HIGH_WATER_BYTES / 2) {
      closeLater(channel);
    } else {
      channel.close();
    }
  });
}

function closeLater(channel: Channel): void {
  const timer = setTimeout(() => {
    channel.close();
  }, LINGER_MS).unref();
  channel.onClose(() => {
    clearTimeout(timer);
  });
}

/** The follower's end of a stream that the leader relays. */
class RemoteStream implements StreamChannel {
  readonly #channel: Channel;
  #onItem: ((item: StreamItem) => void) | undefined;
  #onClose: ((error?: SwarmError) => void) | undefined;
  #isClosed = false;
  #disconnectReason: string | undefined;
  #error: SwarmError | undefined;

  constructor(channel: Channel) {
    this.#channel = channel;
    channel.pause();
    channel.onClose((_code, reason) => {
      this.#disconnectReason = reason || 'connection lost';
      this.#drain();
    });
  }

  /** After the connection has closed, delivers the frames that a pause has held back. The end may be among them. */
  #drain(): void {
    if (this.#disconnectReason !== undefined && this.#onItem !== undefined) {
      this.#channel.resume();
      this.finish(new SwarmError('unavailable', `the leader closed the stream: ${this.#disconnectReason}`));
    }
  }

  deliver(item: StreamItem): void {
    trackCopiedBytes(item.type === 'output' ? item.data.byteLength : 0);
    if (!this.#isClosed) {
      this.#onItem?.(item);
    }
  }

  finish(error: SwarmError | undefined): void {
    if (!this.#isClosed) {
      this.#isClosed = true;
      this.#error = error;
      this.#notifyClosed();
    }
  }

  onItem(callback: (item: StreamItem) => void): void {
    this.#onItem = callback;
    this.#channel.resume();
    this.#drain();
  }

  onClose(callback: (error?: SwarmError) => void): void {
    this.#onClose = callback;
    this.#notifyClosed();
  }

  send(input: StreamInput): boolean {
    const { type, ...content } = input;
    trackCopiedBytes(input.type === 'stdin' ? input.data.byteLength : 0);
    return this.#channel.send(encodeFrame({ t: type, ...content }));
  }

  onDrain(callback: () => void): void {
    this.#channel.onDrain(callback);
  }

  pause(): void {
    if (this.#disconnectReason === undefined) {
      this.#channel.pause();
    }
  }

  resume(): void {
    this.#channel.resume();
  }

  close(): void {
    this.finish(undefined);
    this.#channel.close();
  }

  #notifyClosed(): void {
    if (this.#isClosed) {
      const onClose = this.#onClose;
      this.#onClose = undefined;
      onClose?.(this.#error);
    }
  }
}

/**
 * Opens a stream over a new connection to the leader, and resolves when the leader has opened it.
 * @throws SwarmError the leader's error, or `unavailable`.
 */
export function openRemoteStream(channel: Channel, request: StreamRequest): Promise<StreamChannel> {
  return new Promise((resolve, reject) => {
    const stream = new RemoteStream(channel);
    channel.resume();
    channel.onClose((_code, reason) => {
      reject(
        new SwarmError('unavailable', `the leader closed the connection: ${reason || 'connection lost'}`),
      );
    });
    channel.onFrame((frame) => {
      try {
        const message = decodeFrame(StreamServerMessage, frame);
        switch (message.t) {
          case 'opened':
            channel.pause();
            resolve(stream);
            return;
          case 'item':
            stream.deliver(message.item);
            return;
          case 'end':
            stream.close();
            return;
          case 'error': {
            const error = fromWireError(message.error);
            stream.finish(error);
            reject(error);
            channel.close();
            return;
          }
        }
      } catch (error) {
        stream.finish(new SwarmError('internal', errorMessage(error)));
        channel.close(1008, 'frame refused');
      }
    });
    channel.send(encodeFrame({ t: 'open', request } satisfies { t: 'open'; request: StreamRequest }));
  });
}
