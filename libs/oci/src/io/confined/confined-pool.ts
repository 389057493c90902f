import type { Readable, Writable } from 'node:stream';
import { Worker } from 'node:worker_threads';
import { trackStreamedBytes } from '@skep/io/buffer-gc';
import { prepareWorkerModule } from '@skep/io/worker-module';
import { SwarmError, errorMessage, isSwarmError, fromErrorRecord } from '@skep/kernel';
import { CHUNK_WINDOW, type FromWorker, type ToWorker } from './confined-messages.ts';

const IDLE_WORKERS_MAX = 2;
const IDLE_LIFETIME_MS = 20_000;
/** Content passes through buffers outside the heap, so a small young generation is enough. */
const WORKER_NEW_SPACE_MB = 6;

interface PoolOptions {
  /** What the jobs process, for thread names and error messages. */
  readonly name: string;
  /** The worker module, without extension. It is stored next to the module `besideUrl` and uses `ConfinedWorker`. */
  readonly module: string;
  readonly baseUrl: string;
  readonly workersMax: number;
  /** V8 heap limit of one worker. */
  readonly heapMb: number;
}

export interface JobHooks {
  readonly input?: Readable;
  /** Each chunk of `input` owns its buffer, which is transferred to the worker instead of copied. */
  readonly transfersInput?: boolean;
  /** Receives the job's output, with backpressure. The pool does not end it. */
  readonly output?: Writable;
  readonly onProgress?: (value: unknown) => void;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Runs jobs in chrooted worker threads, at most `workersMax` at a time, and queues the rest. Threads start on demand
 * and terminate after an idle timeout.
 */
export class ConfinedPool<Job> {
  readonly #options: PoolOptions;
  readonly #idle: { worker: Worker; timer: NodeJS.Timeout }[] = [];
  readonly #waiting: (() => void)[] = [];
  /** Terminating threads, which may still hold open files. */
  readonly #terminating = new Set<Promise<unknown>>();
  #busy = 0;
  #isClosed = false;

  constructor(options: PoolOptions) {
    this.#options = options;
  }

  /** Terminates the idle threads and rejects queued jobs. A busy thread terminates after its job. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const wake of this.#waiting.splice(0)) {
      wake();
    }
    for (const { worker, timer } of this.#idle.splice(0)) {
      clearTimeout(timer);
      this.#terminate(worker);
    }
    await Promise.all(this.#terminating);
  }

  #terminate(worker: Worker): void {
    const terminated = worker.terminate().finally(() => this.#terminating.delete(terminated));
    this.#terminating.add(terminated);
  }

  async run(job: Job, hooks: JobHooks = {}): Promise<unknown> {
    const worker = await this.#acquire();
    let isHealthy = false;
    try {
      const result = await this.#execute(worker, job, hooks);
      isHealthy = true;
      return result;
    } catch (error: unknown) {
      isHealthy = error instanceof SwarmError && error.details['worker'] !== 'lost';
      throw error;
    } finally {
      this.#release(worker, isHealthy);
    }
  }

  async #acquire(): Promise<Worker> {
    while (this.#busy >= this.#options.workersMax && !this.#isClosed) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    if (this.#isClosed) {
      throw new SwarmError('unavailable', 'the engine is shutting down');
    }
    this.#busy += 1;
    const idle = this.#idle.pop();
    if (idle !== undefined) {
      clearTimeout(idle.timer);
      return idle.worker;
    }
    try {
      return await startWorker(this.#options);
    } catch (error: unknown) {
      this.#busy -= 1;
      throw error;
    }
  }

  #release(worker: Worker, isHealthy: boolean): void {
    this.#busy -= 1;
    if (!isHealthy || this.#isClosed || this.#idle.length >= IDLE_WORKERS_MAX) {
      this.#terminate(worker);
    } else {
      const timer = setTimeout(() => {
        const index = this.#idle.findIndex((entry) => entry.worker === worker);
        this.#idle.splice(index, 1);
        this.#terminate(worker);
      }, IDLE_LIFETIME_MS);
      timer.unref();
      this.#idle.push({ worker, timer });
    }
    this.#waiting.shift()?.();
  }

  #execute(worker: Worker, job: Job, hooks: JobHooks): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const feeder = new InputFeeder(worker, hooks, this.#options.name);
      const abort = (): void => {
        send(worker, { kind: 'abort' });
      };
      const detach = (): void => {
        worker.removeAllListeners('message').removeAllListeners('error').removeAllListeners('exit');
        hooks.signal?.removeEventListener('abort', abort);
        worker.unref();
        feeder.stop();
      };
      const failWorker = (reason: string): void => {
        detach();
        reject(new SwarmError('internal', reason, { details: { worker: 'lost' } }));
      };
      worker.on('message', (message: FromWorker) => {
        switch (message.kind) {
          case 'ready':
            return;
          case 'progress':
            hooks.onProgress?.(message.value);
            return;
          case 'credit':
            feeder.credit();
            return;
          case 'chunk':
            trackStreamedBytes(message.bytes.length);
            hooks.output?.write(message.bytes);
            grantCredit(worker, hooks.output);
            return;
          case 'done':
            detach();
            resolve(message.result);
            return;
          case 'failed':
            detach();
            reject(feeder.failure ?? fromErrorRecord(message.error));
        }
      });
      worker.on('error', (error: unknown) => {
        failWorker(`the ${this.#options.name} worker failed: ${errorMessage(error)}`);
      });
      worker.on('exit', (code) => {
        failWorker(`the ${this.#options.name} worker exited with code ${String(code)}`);
      });
      if (hooks.signal?.aborted === true) {
        detach();
        reject(new SwarmError('cancelled', 'the transfer was cancelled'));
        return;
      }
      hooks.signal?.addEventListener('abort', abort);
      worker.ref();
      send(worker, { kind: 'job', job });
      feeder.start();
    });
  }
}

/** Streams a readable to the worker, with credit-based flow control. */
class InputFeeder {
  readonly #worker: Worker;
  readonly #input: Readable | undefined;
  readonly #transfersInput: boolean;
  readonly #name: string;
  #credits = CHUNK_WINDOW;
  #wake: (() => void) | undefined;
  #isStopped = false;
  failure: SwarmError | undefined;

  constructor(worker: Worker, hooks: JobHooks, name: string) {
    this.#worker = worker;
    this.#input = hooks.input;
    this.#transfersInput = hooks.transfersInput ?? false;
    this.#name = name;
  }

  start(): void {
    if (this.#input !== undefined) {
      this.#feed(this.#input).catch((error: unknown) => {
        // The worker may be running another job by now.
        if (this.#isStopped) {
          return;
        }
        // Corrupt input and a missing decompressor are not broken connections: a retry cannot help.
        this.failure =
          isSwarmError(error, 'invalid_argument') || isSwarmError(error, 'failed_precondition')
            ? error
            : new SwarmError('unavailable', `the ${this.#name} was interrupted: ${errorMessage(error)}`, {
                cause: error,
              });
        send(this.#worker, { kind: 'abort' });
      });
    }
  }

  credit(): void {
    this.#credits += 1;
    this.#wake?.();
  }

  stop(): void {
    this.#isStopped = true;
    this.#wake?.();
  }

  async #feed(input: Readable): Promise<void> {
    for await (const chunk of input as AsyncIterable<Uint8Array<ArrayBuffer>>) {
      while (this.#credits === 0 && !this.#stopped()) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
      if (this.#stopped()) {
        return;
      }
      this.#credits -= 1;
      trackStreamedBytes(this.#transfersInput ? 0 : 2 * chunk.length);
      send(this.#worker, { kind: 'chunk', bytes: chunk }, this.#transfersInput ? [chunk.buffer] : []);
    }
    if (!this.#stopped()) {
      send(this.#worker, { kind: 'end' });
    }
  }

  #stopped(): boolean {
    return this.#isStopped;
  }
}

function grantCredit(worker: Worker, output: Writable | undefined): void {
  if (output?.writableNeedDrain === true) {
    output.once('drain', () => {
      send(worker, { kind: 'credit' });
    });
  } else {
    send(worker, { kind: 'credit' });
  }
}

function send(worker: Worker, message: ToWorker, transfer: ArrayBuffer[] = []): void {
  worker.postMessage(message, transfer);
}

function startWorker({ name, module, baseUrl, heapMb }: PoolOptions): Promise<Worker> {
  const worker = new Worker(prepareWorkerModule(`./${module}`, baseUrl), {
    name,
    resourceLimits: { maxOldGenerationSizeMb: heapMb, maxYoungGenerationSizeMb: WORKER_NEW_SPACE_MB },
  });
  worker.unref();
  return new Promise((resolve, reject) => {
    worker.once('error', reject);
    worker.once('message', () => {
      worker.removeAllListeners('error');
      resolve(worker);
    });
  });
}
