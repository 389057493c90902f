import { Worker } from 'node:worker_threads';

import { isErrno } from '@skep/io/fs';
import { prepareWorkerModule } from '@skep/io/worker-module';
import type { Logger } from 'pino';

import type { ExportInput, StoredText, TemplateResult } from '@skep/compose';
import type { ComposeEdit, EditedCompose } from '@skep/compose/edit';
import { SwarmError, errorMessage } from '@skep/kernel';

import type { ComposeResponse, ComposeJob } from './compose-job.ts';
import {
  CHECK_INTERVAL_MS,
  CPU_LIMIT_MS,
  JOB_TIMEOUT_MS,
  QUEUE_TIMEOUT_MS,
  decideOverdueJob,
} from './compose-timeout.ts';
import type { ParsedCompose, ComposeText, ExistingPayloads } from './parse-compose.ts';
import type { ParsedVariables, VariablesText } from './parse-variables.ts';

/** The worker takes a second to start, and much longer on a host that is booting or has a slow CPU. */
const START_TIMEOUT_MS = 60_000;
const QUEUE_LENGTH_MAX = 32;
/**
 * Files up to this length are parsed in order of arrival. If the shortest always went first, later requests could
 * starve an ordinary file until it timed out.
 */
const ORDINARY_LENGTH = 64 * 1024;
const HEAP_MIB = 384;
const TOO_BUSY = 'the manager is too busy to parse Compose files; try again shortly';

type ResponseTo<J extends ComposeJob> = Extract<ComposeResponse, { kind: J['kind'] }>;

interface QueuedJob {
  readonly job: ComposeJob;
  readonly size: number;
  readonly submittedMs: number;
  readonly timer: NodeJS.Timeout;
  readonly settle: (outcome: ComposeResponse | SwarmError) => void;
}

/** Parses Compose files in a worker thread, one at a time and with a timeout. Large files wait for smaller ones. */
export class ComposeReader {
  #worker: Worker | undefined;
  #current: QueuedJob | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isReady = false;
  #queue: QueuedJob[] = [];
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** @throws SwarmError `too_large` if parsing needs too much CPU time, `resource_exhausted` if the manager is busy. */
  async read(text: ComposeText, kept: ExistingPayloads): Promise<ParsedCompose> {
    const response = await this.#submit({ kind: 'read', text, kept }, text.source.length);
    return response.reading;
  }

  /** Expands the `.env` file of a stack. @throws SwarmError like {@link read}. */
  async variables(text: VariablesText): Promise<ParsedVariables> {
    const response = await this.#submit({ kind: 'variables', text }, text.source.length);
    return response.result;
  }

  /** Removes the secrets from a stored file. @throws SwarmError like {@link read}. */
  async clean(source: string, variables: Readonly<Record<string, string>>): Promise<StoredText> {
    const response = await this.#submit({ kind: 'clean', source, variables }, source.length);
    return response.stored;
  }

  /** Generates a Compose file for the objects of a stack. @throws SwarmError like {@link read}. */
  async export(stack: ExportInput): Promise<string> {
    const response = await this.#submit({ kind: 'export', stack }, 0);
    return response.source;
  }

  /** Writes changes of services into a Compose file. Returns undefined if it cannot be edited. */
  async edit(edit: ComposeEdit): Promise<EditedCompose | undefined> {
    const response = await this.#submit({ kind: 'edit', edit }, edit.source.length);
    return response.edited;
  }

  /** Converts a Compose file to a template. @throws SwarmError like {@link read}. */
  async template(name: string, source: string): Promise<TemplateResult> {
    const response = await this.#submit({ kind: 'template', name, source }, source.length);
    return response.result;
  }

  async close(): Promise<void> {
    const stopped = new SwarmError('unavailable', 'the manager is stopping');
    for (const queued of this.#queue.splice(0)) {
      clearTimeout(queued.timer);
      queued.settle(stopped);
    }
    const worker = this.#worker;
    this.#reset(stopped);
    await worker?.terminate();
  }

  async #submit<J extends ComposeJob>(job: J, size: number): Promise<ResponseTo<J>> {
    if (this.#queue.length >= QUEUE_LENGTH_MAX) {
      throw busy();
    }
    const outcome = await new Promise<ComposeResponse | SwarmError>((settle) => {
      const timer = setTimeout(() => {
        this.#queue = this.#queue.filter((other) => other !== queued);
        settle(busy());
      }, QUEUE_TIMEOUT_MS);
      const queued: QueuedJob = { job, size, submittedMs: performance.now(), timer, settle };
      this.#queue.push(queued);
      this.#next();
    });
    if (outcome instanceof SwarmError) {
      throw outcome;
    }
    if (outcome.kind !== job.kind) {
      throw unexpected(outcome);
    }
    return outcome as ResponseTo<J>;
  }

  #next(): void {
    if (this.#current !== undefined || this.#queue.length === 0) {
      return;
    }
    const next = this.#queue.reduce((first, other) => (rankOf(other) < rankOf(first) ? other : first));
    this.#queue = this.#queue.filter((other) => other !== next);
    clearTimeout(next.timer);
    this.#current = next;
    this.#worker ??= this.#start();
    this.#dispatch(this.#worker, next.job);
  }

  /** Sends a job to a ready worker, or limits its wait for the worker's start. */
  #dispatch(worker: Worker, job: ComposeJob): void {
    clearTimeout(this.#timer);
    if (this.#isReady) {
      this.#checkAfter(JOB_TIMEOUT_MS, worker, cpuMsOf(worker));
      worker.postMessage(job);
    } else {
      // The worker is kept: on an overloaded host, a new one would also miss the timeout.
      this.#timer = setTimeout(() => {
        this.#settle(new SwarmError('unavailable', TOO_BUSY));
        this.#next();
      }, START_TIMEOUT_MS);
    }
  }

  #checkAfter(delayMs: number, worker: Worker, startCpuMs: Promise<number>): void {
    this.#timer = setTimeout(() => void this.#checkJob(worker, startCpuMs), delayMs);
  }

  async #checkJob(worker: Worker, startCpuMs: Promise<number>): Promise<void> {
    const job = this.#current;
    const cpuMs = (await cpuMsOf(worker)) - (await startCpuMs);
    if (job === undefined || job !== this.#current) {
      return;
    }
    const isBlocking = this.#queue.some((other) => rankOf(other) < rankOf(job));
    switch (decideOverdueJob({ cpuMs, ageMs: performance.now() - job.submittedMs, isBlocking })) {
      case 'continue':
        this.#checkAfter(CHECK_INTERVAL_MS, worker, startCpuMs);
        return;
      case 'tooLarge':
        this.#abortJob(tooLarge(`took more than ${String(CPU_LIMIT_MS / 1000)} s of CPU time`));
        return;
      case 'busy':
        // The job continues within its CPU limit, because a new worker would add to the load.
        job.settle(busy(TOO_BUSY));
        this.#checkAfter(CHECK_INTERVAL_MS, worker, startCpuMs);
        return;
      case 'preempt':
        this.#abortJob(busy(TOO_BUSY));
    }
  }

  #start(): Worker {
    const worker = new Worker(prepareWorkerModule('./compose-worker', import.meta.url), {
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MIB },
    });
    worker.unref();
    worker.on('message', (response: ComposeResponse) => {
      if (worker !== this.#worker) {
        return;
      }
      if (response.kind === 'ready') {
        this.#isReady = true;
        if (this.#current !== undefined) {
          this.#dispatch(worker, this.#current.job);
        }
      } else {
        this.#settle(response);
      }
    });
    worker.on('error', (error: unknown) => {
      if (worker === this.#worker) {
        this.#logger.warn({ reason: errorMessage(error) }, 'compose worker exited');
        this.#abortJob(workerFailure(error));
      }
    });
    return worker;
  }

  /** Terminates the worker and fails its job. The next job starts a new worker. */
  #abortJob(error: SwarmError): void {
    this.#logger.warn(
      { reason: error.message, length: this.#current?.size },
      'aborted parsing a compose file',
    );
    void this.#worker?.terminate();
    this.#reset(error);
    this.#next();
  }

  #reset(error: SwarmError): void {
    this.#worker = undefined;
    this.#isReady = false;
    this.#settle(error);
  }

  #settle(outcome: ComposeResponse | SwarmError): void {
    clearTimeout(this.#timer);
    const current = this.#current;
    this.#current = undefined;
    current?.settle(outcome);
    if (!(outcome instanceof SwarmError)) {
      this.#next();
    }
  }
}

const rankOf = ({ size }: QueuedJob): number => Math.max(size, ORDINARY_LENGTH);

/** Returns 0 if the worker has exited. */
function cpuMsOf(worker: Worker): Promise<number> {
  return worker.cpuUsage().then(
    ({ user, system }) => (user + system) / 1000,
    () => 0,
  );
}

/** Returns the error of the job that was running when the worker exited. */
export function workerFailure(error: unknown): SwarmError {
  return isErrno(error, 'ERR_WORKER_OUT_OF_MEMORY')
    ? tooLarge('used too much memory')
    : new SwarmError('internal', 'the manager failed to parse the Compose file; see its log for the cause', {
        cause: error,
      });
}

function tooLarge(reason: string): SwarmError {
  return new SwarmError(
    'too_large',
    `parsing the Compose file ${reason}; make it smaller, or split the stack`,
  );
}

function busy(message = 'the manager is busy parsing other Compose files; try again shortly'): SwarmError {
  return new SwarmError('resource_exhausted', message, {
    details: { retryAfterSeconds: 5 },
  });
}

function unexpected(response: ComposeResponse): Error {
  return new Error(
    response.kind === 'failed'
      ? response.reason
      : `unexpected response from the compose worker: ${response.kind}`,
  );
}
