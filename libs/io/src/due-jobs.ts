/** The length of a time slice. After it, the event loop polls for I/O before the next job runs. */
const TIME_SLICE_MS = 5;

export interface LoopPorts {
  /** Runs a callback after the event loop's next poll for I/O. Callbacks run in order. */
  readonly afterPoll: (run: () => void) => void;
  readonly nowMs: () => number;
}

interface Job {
  /** Undefined after cancellation. */
  run: (() => void) | undefined;
}

/**
 * Runs zero-delay jobs in order, in time slices. Reconcile passes, reports and assignment updates are short, but running
 * all of them without a pause would delay clients and heartbeats.
 */
export class DueJobs {
  readonly #ports: LoopPorts;
  /** Each job has one pending callback. */
  readonly #jobs: Job[] = [];
  /** The start of the current time slice. */
  #startMs: number | undefined;

  constructor(ports: LoopPorts) {
    this.#ports = ports;
  }

  /** Queues a job. Returns a function that cancels it. */
  add(run: () => void): () => void {
    const job: Job = { run };
    this.#jobs.push(job);
    this.#ports.afterPoll(this.#next);
    return () => {
      job.run = undefined;
    };
  }

  /** Runs one job per callback, so that its microtasks finish before the next job. */
  readonly #next = (): void => {
    const nowMs = this.#ports.nowMs();
    if (this.#startMs === undefined) {
      this.#startMs = nowMs;
      // Ends the slice before any job that is deferred from here on.
      this.#ports.afterPoll(() => {
        this.#startMs = undefined;
      });
    } else if (nowMs - this.#startMs >= TIME_SLICE_MS) {
      this.#ports.afterPoll(this.#next);
      return;
    }
    this.#jobs.shift()?.run?.();
  };
}
