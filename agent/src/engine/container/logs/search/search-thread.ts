import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

import { Mutex } from '@skep/io/concurrency';
import { prepareWorkerModule } from '@skep/io/worker-module';
import { SwarmError } from '@skep/kernel';

import type { LogScan, ScanQuery } from '../../../api/log-scan.ts';
import { closeLogFiles, openLogFiles } from '../log-file.ts';
import type { JobResponse, JobResults, SearchJob } from './search-jobs.ts';

/** A job takes some tens of milliseconds, unless its regular expression backtracks or the disk hangs. */
const JOB_TIMEOUT_MS = 3_000;
/** An idle thread exits after this time, which frees its memory. */
const IDLE_MS = 60_000;
/** A pattern that has timed out is rejected for this long. Otherwise the stream of each task would block the thread again. */
const SLOW_PATTERN_MS = 60_000;
const SLOW_PATTERN = 'the regular expression is too slow; simplify it, or search for plain text';
const RESOURCE_LIMITS = { maxOldGenerationSizeMb: 128, maxYoungGenerationSizeMb: 16 };

/**
 * Runs all log searches of a node in one worker thread, so that they use at most one CPU and cannot block the event loop.
 * Searches submit one short job at a time, and therefore take turns.
 */
export class SearchThread {
  readonly #jobs = new Mutex();
  readonly #timeoutMs: number;
  readonly #slowPatterns = new Set<string>();
  #worker: Worker | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(timeoutMs = JOB_TIMEOUT_MS) {
    this.#timeoutMs = timeoutMs;
  }

  /** Opens the log at `path` with its rotated files. The scan covers the lines that are stored now. */
  async openScan(path: string, query: ScanQuery): Promise<LogScan> {
    const opened = await openLogFiles(path);
    try {
      const files = await Promise.all(
        opened.map(async (file) => ({ fd: file.fd, bytes: await file.seekEnd() })),
      );
      let { end, fromNs } = await this.run({ kind: 'start', files, query });
      return {
        get fromNs() {
          return fromNs;
        },
        next: async ({ limit, signal }) => {
          const result = await this.run({ kind: 'step', files, query, end, limit }, signal);
          ({ end, fromNs } = result);
          return result;
        },
        close: () => closeLogFiles(opened),
      };
    } catch (error: unknown) {
      await closeLogFiles(opened);
      throw error;
    }
  }

  /** Settles only when the thread no longer uses the job's files. `signal` cancels a job that is still queued. */
  run<Job extends SearchJob>(job: Job, signal?: AbortSignal): Promise<JobResults[Job['kind']]> {
    return this.#jobs.run(async () => {
      signal?.throwIfAborted();
      clearTimeout(this.#idleTimer);
      try {
        const response = await this.#send(job);
        if ('error' in response) {
          throw new SwarmError('internal', `failed to search a log: ${response.error}`);
        }
        return response.result as JobResults[Job['kind']];
      } finally {
        this.#worker?.unref();
        this.#idleTimer = setTimeout(() => void this.#stop(), IDLE_MS).unref();
      }
    });
  }

  async #send(job: SearchJob): Promise<Exclude<JobResponse, 'ready'>> {
    const regex = regexOf(job);
    if (regex !== undefined && this.#slowPatterns.has(regex)) {
      throw new SwarmError('deadline_exceeded', SLOW_PATTERN);
    }
    const timeout = new AbortController();
    let timer: NodeJS.Timeout | undefined;
    try {
      const worker = this.#worker ?? (await this.#start());
      worker.ref();
      worker.postMessage(job, []);
      // After a stall of this thread, timers run before the response that is already waiting.
      timer = setTimeout(() => setImmediate(() => timeout.abort()), this.#timeoutMs);
      const [response] = (await once(worker, 'message', timeout)) as [Exclude<JobResponse, 'ready'>];
      return response;
    } catch (error: unknown) {
      await this.#stop();
      if (!timeout.signal.aborted) {
        throw error;
      }
      if (regex !== undefined) {
        this.#slowPatterns.add(regex);
        setTimeout(() => this.#slowPatterns.delete(regex), SLOW_PATTERN_MS).unref();
      }
      throw new SwarmError(
        'deadline_exceeded',
        regex === undefined ? 'reading the log timed out' : SLOW_PATTERN,
      );
    } finally {
      clearTimeout(timer);
    }
  }

  async #start(): Promise<Worker> {
    const worker = new Worker(prepareWorkerModule('./log-search-worker', import.meta.url), {
      resourceLimits: RESOURCE_LIMITS,
    });
    // The job that is running receives the error.
    worker.on('error', () => undefined);
    this.#worker = worker;
    await once(worker, 'message');
    return worker;
  }

  async #stop(): Promise<void> {
    const worker = this.#worker;
    this.#worker = undefined;
    await worker?.terminate();
  }
}

/** Returns the regular expression that a job runs. */
function regexOf(job: SearchJob): string | undefined {
  const { pattern, isRegex } = job.kind === 'match' ? job.filter : job.query.filter;
  return isRegex === true && job.kind !== 'start' ? pattern : undefined;
}
