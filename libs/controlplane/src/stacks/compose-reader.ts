import { Worker } from 'node:worker_threads';

import type { Logger } from 'pino';

import type { ExportInput, StoredText } from '@skep/compose';
import { SwarmError, errorMessage } from '@skep/kernel';

import type { ComposeAnswer, ComposeJob } from './compose-job.ts';
import type { ComposeReading, ComposeText, KeptPayloads } from './parse-compose.ts';

/** The timeout of one job. */
const READ_MS = 10_000;
/** The worker takes a second to start, and much longer on a host that is booting or has a slow CPU. */
const START_MS = 60_000;
/** A follower waits 30 seconds for the leader's response. The queue timeout plus the job timeout must be shorter. */
const WAIT_MS = 15_000;
const WAITING_MAX = 32;
/**
 * Files up to this length are parsed in order of arrival. If the shortest always went first, later requests could
 * starve an ordinary file until it timed out.
 */
const ORDINARY_LENGTH = 64 * 1024;
const HEAP_MIB = 384;

interface Waiting {
  readonly job: ComposeJob;
  readonly size: number;
  readonly timer: NodeJS.Timeout;
  readonly settle: (outcome: ComposeAnswer | SwarmError) => void;
}

/** Parses Compose files in a worker thread, one at a time and with a timeout. Large files wait for smaller ones. */
export class ComposeReader {
  #worker: Worker | undefined;
  #present: Waiting | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isReady = false;
  #waiting: Waiting[] = [];
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** @throws SwarmError `too_large` if parsing times out, `resource_exhausted` if the queue is full. */
  async read(text: ComposeText, kept: KeptPayloads): Promise<ComposeReading> {
    const answer = await this.#ask({ kind: 'read', text, kept }, text.source.length);
    if (answer.kind !== 'read') {
      throw unexpected(answer);
    }
    return answer.reading;
  }

  /** Removes the secrets from a file that an earlier version stored. @throws SwarmError like {@link read}. */
  async clean(source: string, variables: Readonly<Record<string, string>>): Promise<StoredText> {
    const answer = await this.#ask({ kind: 'clean', source, variables }, source.length);
    if (answer.kind !== 'clean') {
      throw unexpected(answer);
    }
    return answer.stored;
  }

  /** Generates a Compose file for the objects of a stack. @throws SwarmError like {@link read}. */
  async export(stack: ExportInput): Promise<string> {
    const answer = await this.#ask({ kind: 'export', stack }, 0);
    if (answer.kind !== 'export') {
      throw unexpected(answer);
    }
    return answer.source;
  }

  async close(): Promise<void> {
    const stopped = new SwarmError('unavailable', 'the manager is stopping');
    for (const waiting of this.#waiting.splice(0)) {
      clearTimeout(waiting.timer);
      waiting.settle(stopped);
    }
    const worker = this.#worker;
    this.#end(stopped);
    await worker?.terminate();
  }

  async #ask(job: ComposeJob, size: number): Promise<ComposeAnswer> {
    if (this.#waiting.length >= WAITING_MAX) {
      throw busy();
    }
    const outcome = await new Promise<ComposeAnswer | SwarmError>((settle) => {
      const timer = setTimeout(() => {
        this.#waiting = this.#waiting.filter((other) => other !== waiting);
        settle(busy());
      }, WAIT_MS);
      const waiting: Waiting = { job, size, timer, settle };
      this.#waiting.push(waiting);
      this.#next();
    });
    if (outcome instanceof SwarmError) {
      throw outcome;
    }
    return outcome;
  }

  #next(): void {
    if (this.#present !== undefined || this.#waiting.length === 0) {
      return;
    }
    const next = this.#waiting.reduce((first, other) => (rankOf(other) < rankOf(first) ? other : first));
    this.#waiting = this.#waiting.filter((other) => other !== next);
    clearTimeout(next.timer);
    this.#present = next;
    this.#worker ??= this.#start();
    this.#watch();
    this.#worker.postMessage(next.job);
  }

  /** Arms the timeout. That of a job starts only when the worker is ready. */
  #watch(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(
      () => {
        this.#giveUp(
          this.#isReady
            ? tooLarge(`took longer than ${String(READ_MS / 1000)} s`)
            : new SwarmError(
                'unavailable',
                'the manager is too busy to parse Compose files; try again shortly',
              ),
        );
      },
      this.#isReady ? READ_MS : START_MS,
    );
  }

  #start(): Worker {
    const url = import.meta.url.endsWith('.ts') ? './compose-worker.ts' : './compose-worker.mjs';
    const worker = new Worker(new URL(url, import.meta.url), {
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MIB },
    });
    worker.unref();
    worker.on('message', (answer: ComposeAnswer) => {
      if (worker !== this.#worker) {
        return;
      }
      if (answer.kind === 'ready') {
        this.#isReady = true;
        this.#watch();
      } else {
        this.#settle(answer);
      }
    });
    worker.on('error', (error: unknown) => {
      if (worker === this.#worker) {
        this.#logger.warn({ reason: errorMessage(error) }, 'compose worker exited');
        this.#giveUp(workerFailure(error));
      }
    });
    return worker;
  }

  /** Terminates the worker and fails its job. The next job starts a new worker. */
  #giveUp(error: SwarmError): void {
    this.#logger.warn(
      { reason: error.message, length: this.#present?.size },
      'aborted parsing a compose file',
    );
    void this.#worker?.terminate();
    this.#end(error);
    this.#next();
  }

  #end(error: SwarmError): void {
    this.#worker = undefined;
    this.#isReady = false;
    this.#settle(error);
  }

  #settle(outcome: ComposeAnswer | SwarmError): void {
    clearTimeout(this.#timer);
    const present = this.#present;
    this.#present = undefined;
    present?.settle(outcome);
    if (!(outcome instanceof SwarmError)) {
      this.#next();
    }
  }
}

const rankOf = ({ size }: Waiting): number => Math.max(size, ORDINARY_LENGTH);

/** Returns the error of the job that was running when the worker exited. */
export function workerFailure(error: unknown): SwarmError {
  return error instanceof Error && 'code' in error && error.code === 'ERR_WORKER_OUT_OF_MEMORY'
    ? tooLarge('used too much memory')
    : new SwarmError('internal', 'the manager failed to parse the Compose file; see its log for the cause', {
        cause: error,
      });
}

function tooLarge(why: string): SwarmError {
  return new SwarmError('too_large', `parsing the Compose file ${why}; make it smaller, or split the stack`);
}

function busy(): SwarmError {
  return new SwarmError(
    'resource_exhausted',
    'the manager is busy parsing other Compose files; try again shortly',
    {
      details: { retryAfterSeconds: 5 },
    },
  );
}

function unexpected(answer: ComposeAnswer): Error {
  return new Error(
    answer.kind === 'failed' ? answer.reason : `unexpected response from the compose worker: ${answer.kind}`,
  );
}
