import type { Logger } from 'pino';

import { errorMessage } from '@skep/kernel';
import { EXEC_BUFFER_BYTES, type ExecEnded, type ResumableExecOptions, type StreamPart } from '@skep/wire';

import type { ExecApi, StartedExec } from '../../engine/api/exec-api.ts';
import { DATA_PART_BYTES, type OpenStream } from '../stream/open-stream.ts';
import { ReplayBuffer } from './replay-buffer.ts';
import type { ExecSessionInfo, ExecTarget } from './session-policy.ts';

export interface TerminalSize {
  readonly cols?: number;
  readonly rows?: number;
}

interface ExecSessionOptions {
  readonly execs: ExecApi;
  readonly log: Logger;
  readonly target: ExecTarget;
  readonly request: ResumableExecOptions;
  readonly execId: string;
  readonly started: StartedExec;
}

/** A resumable exec session: a terminal that keeps running while detached. Only the most recent stream is attached. */
export class ExecSession implements ExecSessionInfo {
  readonly id: string;
  readonly target: ExecTarget;
  readonly owner: string;
  readonly ownerName: string;
  detachOrder: number | undefined;
  /** Resolves with the exit code of the process. */
  readonly ended: Promise<number>;
  readonly #options: ExecSessionOptions;
  readonly #output = new ReplayBuffer(EXEC_BUFFER_BYTES);
  #inputBytes = 0;
  #attached: OpenStream | undefined;
  #exitCode: number | undefined;
  #endReason: ExecEnded['why'] = 'exit';
  readonly #waiters: (() => void)[] = [];

  constructor(options: ExecSessionOptions) {
    this.#options = options;
    this.id = options.execId;
    this.target = options.target;
    this.owner = options.request.owner;
    this.ownerName = options.request.ownerName;
    this.ended = this.#run();
  }

  get why(): ExecEnded['why'] {
    return this.#endReason;
  }

  /** Terminates the process. Only the first reason is recorded. */
  end(why: Exclude<ExecEnded['why'], 'exit'>): void {
    if (this.#endReason !== 'exit' || this.#exitCode !== undefined) {
      return;
    }
    this.#endReason = why;
    this.#notify();
    this.#options.execs.hangUp(this.id).catch((error: unknown) => {
      this.#options.log.warn({ execId: this.id, err: errorMessage(error) }, 'failed to stop an exec session');
    });
  }

  /**
   * Attaches a stream: replays the output from offset `seen`, and forwards input. Returns `left` if the stream is
   * aborted, `ended` if the process exits, and `taken` if another stream attaches. A replaced stream gets no exit code.
   */
  async attach(
    stream: OpenStream,
    request: TerminalSize & { readonly seen: number },
  ): Promise<'left' | 'taken' | 'ended'> {
    this.#attached = stream;
    this.detachOrder = undefined;
    this.#notify();
    let offset = this.#output.seek(request.seen);
    stream.post({
      shell: { id: this.id, from: offset, to: this.#output.end, typed: this.#inputBytes },
    });
    stream.onInput = (part) => {
      this.#handleInput(stream, part);
    };
    stream.abort.signal.addEventListener('abort', () => {
      this.#notify();
    });
    this.#resize(request, request.seen === 0 && offset > 0);
    for (;;) {
      if (this.#attached !== stream) {
        return 'taken';
      }
      if (stream.abort.signal.aborted) {
        this.#attached = undefined;
        return 'left';
      }
      const data = this.#output.read(offset, DATA_PART_BYTES);
      if (data.byteLength > 0) {
        offset += data.byteLength;
        await stream.write({ channel: 'stdout', data }, data.byteLength);
      } else if (this.#exitCode === undefined) {
        await this.#waitForChange();
      } else {
        stream.post({ exitCode: this.#exitCode });
        return 'ended';
      }
    }
  }

  async #run(): Promise<number> {
    const { started } = this.#options;
    for await (const chunk of started.stdout) {
      while (this.#output.isFull && this.#endReason === 'exit') {
        await this.#waitForChange();
      }
      // Drop the excess output of a process that is being terminated.
      if (!this.#output.isFull) {
        this.#output.add(chunk as Buffer);
        this.#notify();
      }
    }
    this.#exitCode = await started.exitCode;
    this.#notify();
    return this.#exitCode;
  }

  #handleInput(stream: OpenStream, part: StreamPart): void {
    if (this.#attached !== stream) {
      return;
    }
    const { data, resize, shown } = part;
    if (data !== undefined && part.channel === 'stdin') {
      this.#inputBytes += data.byteLength;
      this.#options.started.stdin?.write(data, () => {
        stream.consumed(data.byteLength);
      });
    }
    if (shown !== undefined) {
      this.#output.acknowledge(shown);
      this.#notify();
    }
    if (resize !== undefined) {
      this.#resize(resize, false);
    }
    if (part.hangUp === true) {
      this.end('closed');
    }
  }

  /**
   * Resizes the terminal. If the start of the output was evicted, an extra resize makes a full-screen program redraw.
   */
  #resize({ cols, rows }: TerminalSize, needsRedraw: boolean): void {
    if (cols === undefined || rows === undefined || this.#exitCode !== undefined) {
      return;
    }
    const { execs, log } = this.#options;
    const first = needsRedraw ? execs.resize(this.id, rows + 1, cols) : Promise.resolve();
    first
      .then(() => execs.resize(this.id, rows, cols))
      .catch((error: unknown) => {
        log.debug({ err: errorMessage(error) }, 'failed to resize a terminal');
      });
  }

  #waitForChange(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiters.push(resolve);
    });
  }

  #notify(): void {
    this.#waiters.splice(0).forEach((wake) => wake());
  }
}
