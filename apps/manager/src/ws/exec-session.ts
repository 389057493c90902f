import { EXEC_UNACKED_BYTES_MAX, type ExecServerFrame, type PortForwardServerFrame } from '@skep/contract';
import type { StreamChannel, StreamItem } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';
import type { WebSocket } from 'ws';

import { closeWhenRead } from './close-when-read.ts';

const BUFFERED_MAX = 1024 * 1024;
/** Limits on input that is buffered before the command starts. Above them the socket is paused. */
const EARLY_FRAMES_MAX = 256;
const EARLY_BYTES_MAX = 1024 * 1024;

/** An exec stream to a node, and the `started` frame for its client. */
export interface OpenedExec {
  readonly channel: StreamChannel;
  /** Whether the session is resumable: its terminal outlives the socket. */
  readonly isResumable: boolean;
  /** Whether errors carry the node's own error codes. */
  readonly hasOwnCodes: boolean;
  /** Absent if the stream reports its start itself. */
  readonly started?: Extract<ExecServerFrame, { t: 'started' }>;
  /** For a stream that acknowledges its input: the unacknowledged bytes at which the socket is paused. */
  readonly inputWindowBytes?: number;
  /** For a forwarded port: returns the frame that replaces an item, if any. */
  readonly frameOf?: (item: StreamItem) => PortForwardServerFrame | undefined;
}

/** Relays one exec session between the client's socket and the stream to the agent. */
export class ExecSession {
  readonly #socket: WebSocket;
  readonly #onStart: () => void;
  #isStarted = false;
  #channel: StreamChannel | undefined;
  #isTty = true;
  #opened: OpenedExec | undefined;
  #hasExited = false;
  #unacked = 0;
  /** Output that was counted as acknowledged before its acknowledgement could be read. */
  #advanced = 0;
  #hasAcked = false;
  #isPaused = false;
  /** Input received before the command started. */
  #early: Uint8Array[] = [];
  #earlyBytes = 0;
  #unackedInput = 0;

  constructor(socket: WebSocket, onStart: () => void) {
    this.#socket = socket;
    this.#onStart = onStart;
  }

  get isResumable(): boolean {
    return this.#opened?.isResumable === true;
  }

  /** @throws SwarmError `failed_precondition` if called twice. */
  begin(): void {
    if (this.#isStarted) {
      throw new SwarmError('failed_precondition', 'start was already sent');
    }
    this.#isStarted = true;
    this.#onStart();
  }

  /** Sends `started` at once or, for a resumable session, when the node has reported the session's position. */
  attach(opened: OpenedExec, isTty: boolean): void {
    const { channel, isResumable, started } = opened;
    if (this.#socket.readyState !== this.#socket.OPEN) {
      channel.close();
      return;
    }
    this.#channel = channel;
    this.#isTty = isTty;
    this.#opened = opened;
    channel.onDrain(() => {
      this.#socket.resume();
    });
    channel.onClose((error) => {
      this.#channel = undefined;
      if (error !== undefined) {
        this.sendFrame({ t: 'err', code: this.#codeOf(error), message: error.message });
      } else if (isResumable && !this.#hasExited) {
        this.sendFrame({ t: 'err', code: 'taken', message: 'this shell was opened in another window' });
      }
      closeWhenRead(this.#socket);
    });
    channel.onItem((item) => {
      this.#output(item);
    });
    if (!isResumable && started !== undefined) {
      this.sendFrame(started);
    }
    // Early input may have paused the socket.
    this.#socket.resume();
    const early = this.#early;
    this.#early = [];
    early.forEach((data) => {
      this.stdin(data);
    });
  }

  stdin(data: Uint8Array): void {
    if (data.byteLength === 0) {
      return;
    }
    if (this.#opened === undefined) {
      this.#early.push(data);
      this.#earlyBytes += data.byteLength;
      if (this.#early.length >= EARLY_FRAMES_MAX || this.#earlyBytes >= EARLY_BYTES_MAX) {
        this.#socket.pause();
      }
      return;
    }
    this.#unackedInput += data.byteLength;
    const isFull = this.#channel?.send({ type: 'stdin', data }) === false;
    if (isFull || (this.#channel !== undefined && this.#isInputWindowFull())) {
      this.#socket.pause();
      this.#throttle();
    }
  }

  #isInputWindowFull(): boolean {
    return this.#unackedInput >= (this.#opened?.inputWindowBytes ?? Infinity);
  }

  send(item: Parameters<StreamChannel['send']>[0]): void {
    this.#channel?.send(item);
  }

  ack(bytes: number): void {
    this.#hasAcked = true;
    const settled = Math.min(bytes, this.#advanced);
    this.#advanced -= settled;
    this.#release(bytes - settled);
    this.#throttle();
  }

  #release(bytes: number): void {
    this.#unacked = Math.max(0, this.#unacked - bytes);
    if (this.isResumable && bytes > 0) {
      this.send({ type: 'shown', bytes });
    }
  }

  sendFrame(frame: ExecServerFrame | PortForwardServerFrame): void {
    if (this.#socket.readyState === this.#socket.OPEN) {
      this.#socket.send(JSON.stringify(frame));
    }
  }

  close(): void {
    this.#channel?.close();
    this.#channel = undefined;
  }

  #output(item: StreamItem): void {
    const frame = this.#opened?.frameOf?.(item);
    if (frame !== undefined) {
      this.sendFrame(frame);
    } else if (item.type === 'shell' && this.#opened?.started !== undefined) {
      this.sendFrame({ ...this.#opened.started, session: item.place });
    } else if (item.type === 'started') {
      this.sendFrame({ t: 'started', taskId: item.taskId, node: item.node });
    } else if (item.type === 'consumed') {
      this.#unackedInput -= item.bytes;
      this.sendFrame({ t: 'ack', bytes: item.bytes });
      if (!this.#isInputWindowFull()) {
        this.#socket.resume();
      }
    } else if (item.type === 'exit') {
      this.#hasExited = true;
      this.sendFrame({ t: 'exit', code: item.exitCode });
    } else if (item.type === 'notice') {
      this.sendFrame({ t: 'err', code: item.code, message: item.message });
    } else if (item.type === 'output') {
      const bytes = this.#isTty
        ? item.data
        : Buffer.concat([Buffer.of(item.channel === 'stdout' ? 1 : 2), item.data]);
      this.#unacked += bytes.byteLength;
      this.#socket.send(bytes, { binary: true }, () => {
        this.#throttle();
      });
      this.#throttle();
    }
  }

  #codeOf({ code, details }: SwarmError): string {
    const nodeCode = details['code'];
    return this.#opened?.hasOwnCodes === true && typeof nodeCode === 'string' ? nodeCode : code;
  }

  #throttle(): void {
    // Acknowledgements queue behind blocked input. Waiting for them would deadlock a command that writes before it reads
    // again, so only the socket's own backpressure applies then.
    if (this.#socket.isPaused) {
      this.#advanced += this.#unacked;
      this.#release(this.#unacked);
    }
    const isBehind =
      (this.#hasAcked && this.#unacked > EXEC_UNACKED_BYTES_MAX) ||
      this.#socket.bufferedAmount > BUFFERED_MAX;
    if (isBehind !== this.#isPaused) {
      this.#isPaused = isBehind;
      if (isBehind) {
        this.#channel?.pause();
      } else {
        this.#channel?.resume();
      }
    }
  }
}
