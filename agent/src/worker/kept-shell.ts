import type { Logger } from 'pino';

import { errorMessage } from '@skep/kernel';
import { EXEC_BUFFER_BYTES, type ExecEnded, type ResumableExecOptions, type StreamPart } from '@skep/wire';

import type { ExecApi, StartedExec } from '../engine/api/exec-api.ts';
import { DATA_PART_BYTES, type OpenStream } from './open-stream.ts';
import { ShellOutput } from './shell-output.ts';
import type { ShellFacts, ShellPlacement } from './shell-rules.ts';

export interface Size {
  readonly cols?: number;
  readonly rows?: number;
}

interface ShellParts {
  readonly execs: ExecApi;
  readonly log: Logger;
  readonly placement: ShellPlacement;
  readonly wish: ResumableExecOptions;
  readonly execId: string;
  readonly started: StartedExec;
}

/** A resumable exec session: a terminal that keeps running while detached. Only the most recent stream is attached. */
export class KeptShell implements ShellFacts {
  readonly id: string;
  readonly placement: ShellPlacement;
  readonly owner: string;
  readonly ownerName: string;
  leftAs: number | undefined;
  /** Resolves with the exit code of the process. */
  readonly ended: Promise<number>;
  readonly #parts: ShellParts;
  readonly #output = new ShellOutput(EXEC_BUFFER_BYTES);
  #typedBytes = 0;
  #viewer: OpenStream | undefined;
  #exitCode: number | undefined;
  #why: ExecEnded['why'] = 'exit';
  #wakes: (() => void)[] = [];

  constructor(parts: ShellParts) {
    this.#parts = parts;
    this.id = parts.execId;
    this.placement = parts.placement;
    this.owner = parts.wish.owner;
    this.ownerName = parts.wish.ownerName;
    this.ended = this.#run();
  }

  get why(): ExecEnded['why'] {
    return this.#why;
  }

  /** Terminates the process. Only the first reason is recorded. */
  end(why: Exclude<ExecEnded['why'], 'exit'>): void {
    if (this.#why !== 'exit' || this.#exitCode !== undefined) {
      return;
    }
    this.#why = why;
    this.#change();
    this.#parts.execs.hangUp(this.id).catch((error: unknown) => {
      this.#parts.log.warn({ execId: this.id, err: errorMessage(error) }, 'failed to stop an exec session');
    });
  }

  /**
   * Attaches a stream: replays the output from offset `seen`, and forwards input. Returns `left` if the stream is
   * aborted, `ended` if the process exits, and `taken` if another stream attaches. A replaced stream gets no exit code.
   */
  async show(
    stream: OpenStream,
    asked: Size & { readonly seen: number },
  ): Promise<'left' | 'taken' | 'ended'> {
    this.#viewer = stream;
    this.leftAs = undefined;
    this.#change();
    let place = this.#output.lookFrom(asked.seen);
    stream.post({
      shell: { id: this.id, from: place, to: this.#output.end, typed: this.#typedBytes },
    });
    stream.onInput = (part) => {
      this.#take(stream, part);
    };
    stream.abort.signal.addEventListener('abort', () => {
      this.#change();
    });
    this.#fit(asked, asked.seen === 0 && place > 0);
    for (;;) {
      if (this.#viewer !== stream) {
        return 'taken';
      }
      if (stream.abort.signal.aborted) {
        this.#viewer = undefined;
        return 'left';
      }
      const data = this.#output.read(place, DATA_PART_BYTES);
      if (data.byteLength > 0) {
        place += data.byteLength;
        await stream.write({ channel: 'stdout', data }, data.byteLength);
      } else if (this.#exitCode === undefined) {
        await this.#changed();
      } else {
        stream.post({ exitCode: this.#exitCode });
        return 'ended';
      }
    }
  }

  async #run(): Promise<number> {
    const { started } = this.#parts;
    for await (const chunk of started.stdout) {
      while (this.#output.isFull && this.#why === 'exit') {
        await this.#changed();
      }
      // Drop the excess output of a process that is being terminated.
      if (!this.#output.isFull) {
        this.#output.add(chunk as Buffer);
        this.#change();
      }
    }
    this.#exitCode = await started.exitCode;
    this.#change();
    return this.#exitCode;
  }

  #take(stream: OpenStream, part: StreamPart): void {
    if (this.#viewer !== stream) {
      return;
    }
    const { data, resize, shown } = part;
    if (data !== undefined && part.channel === 'stdin') {
      this.#typedBytes += data.byteLength;
      this.#parts.started.stdin?.write(data, () => {
        stream.consumed(data.byteLength);
      });
    }
    if (shown !== undefined) {
      this.#output.saw(shown);
      this.#change();
    }
    if (resize !== undefined) {
      this.#fit(resize, false);
    }
    if (part.hangUp === true) {
      this.end('closed');
    }
  }

  /**
   * Resizes the terminal. If the start of the output was evicted, an extra resize makes a full-screen program redraw.
   */
  #fit({ cols, rows }: Size, isToBeDrawnAnew: boolean): void {
    if (cols === undefined || rows === undefined || this.#exitCode !== undefined) {
      return;
    }
    const { execs, log } = this.#parts;
    const first = isToBeDrawnAnew ? execs.resize(this.id, rows + 1, cols) : Promise.resolve();
    first
      .then(() => execs.resize(this.id, rows, cols))
      .catch((error: unknown) => {
        log.debug({ err: errorMessage(error) }, 'failed to resize a terminal');
      });
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => {
      this.#wakes.push(resolve);
    });
  }

  #change(): void {
    const wakes = this.#wakes;
    this.#wakes = [];
    wakes.forEach((wake) => {
      wake();
    });
  }
}
