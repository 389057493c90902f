import { openSync } from 'node:fs';
import { PassThrough, type Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { parentPort, type MessagePort } from 'node:worker_threads';
import { restoreRoot, unshareFilesystem } from '@skep/io/syscalls';
import { SwarmError, assert, toErrorRecord } from '@skep/kernel';
import { CHUNK_WINDOW, type FromWorker, type ToWorker } from './confined-messages.ts';

function cancelled(): SwarmError {
  return new SwarmError('cancelled', 'the transfer was cancelled');
}

/**
 * The job loop of a `ConfinedPool` thread. The thread has a private root directory, so a job can call `chrootThread`.
 * Jobs must use synchronous file system calls: asynchronous ones run on libuv's threads, which are not confined.
 */
export class ConfinedWorker {
  readonly #port: MessagePort;
  readonly #rootFd: number;
  #input = new PassThrough().destroy();
  #credits = CHUNK_WINDOW;
  #isAborted = false;
  #wake: (() => void) | undefined;

  constructor() {
    assert(parentPort !== null, 'a confined worker must run as a worker thread');
    this.#port = parentPort;
    unshareFilesystem();
    this.#rootFd = openSync('/', 'r');
  }

  /** The input of the current job. */
  get input(): Readable {
    return this.#input;
  }

  /** Runs the jobs of the pool, one at a time. */
  serve(perform: (job: unknown) => Promise<unknown>): void {
    this.#port.on('message', (message: ToWorker) => {
      switch (message.kind) {
        case 'job':
          void this.#run(() => perform(message.job));
          return;
        case 'chunk':
          this.#receive(message.bytes);
          return;
        case 'end':
          this.#input.end();
          return;
        case 'credit':
          this.#credits += 1;
          this.#wake?.();
          return;
        case 'abort':
          this.#isAborted = true;
          this.#input.destroy(cancelled());
          this.#wake?.();
      }
    });
    this.#post({ kind: 'ready' });
  }

  /** Sends output as soon as the pool grants a credit. The buffers in `transfer` are moved instead of copied. */
  async send(bytes: Uint8Array, transfer: ArrayBuffer[] = []): Promise<void> {
    while (this.#credits === 0 && !this.#isAborted) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#isAborted) {
      throw cancelled();
    }
    this.#credits -= 1;
    this.#post({ kind: 'chunk', bytes }, transfer);
  }

  /** Handles pending messages, and throws if the job was aborted. */
  async checkAborted(): Promise<void> {
    await setImmediate();
    if (this.#isAborted) {
      throw cancelled();
    }
  }

  reportProgress(value: unknown): void {
    this.#post({ kind: 'progress', value });
  }

  /** Undoes `chrootThread`. This also happens at the end of each job. */
  leaveRoot(): void {
    restoreRoot(this.#rootFd);
  }

  #post(message: FromWorker, transfer: ArrayBuffer[] = []): void {
    this.#port.postMessage(message, transfer);
  }

  #receive(bytes: Uint8Array): void {
    if (this.#input.destroyed) {
      return;
    }
    if (this.#input.write(bytes)) {
      this.#post({ kind: 'credit' });
    } else {
      this.#input.once('drain', () => {
        this.#post({ kind: 'credit' });
      });
    }
  }

  async #run(perform: () => Promise<unknown>): Promise<void> {
    this.#isAborted = false;
    this.#credits = CHUNK_WINDOW;
    // An error that arrives before the job reads its input must not be unhandled.
    this.#input = new PassThrough().on('error', () => undefined);
    const outcome = await perform().then(
      (result): FromWorker => ({ kind: 'done', result }),
      (error: unknown): FromWorker => ({ kind: 'failed', error: toErrorRecord(error) }),
    );
    // Leave first: the caller may unmount the job's root as soon as it has the outcome.
    this.leaveRoot();
    this.#input.destroy();
    this.#post(outcome);
  }
}
