/** After so long at a stretch the event loop looks at what has arrived before it goes on. */
const STRETCH_MS = 5;

export interface LoopPorts {
  /** Calls back once the event loop has looked at what has arrived; in order. */
  readonly afterPoll: (run: () => void) => void;
  readonly nowMs: () => number;
}

interface Job {
  /** Undefined when it was cancelled. */
  run: (() => void) | undefined;
}

/**
 * Runs what is due now, in order. The event loop by itself would run all of it in one go: a turn of the control loops, reports and
 * news for the nodes, which are short each, held clients and heartbeats up together.
 */
export class DueJobs {
  readonly #ports: LoopPorts;
  /** For each there is one callback to come. */
  readonly #jobs: Job[] = [];
  /** When the first job since the last look began; undefined before it. */
  #startMs: number | undefined;

  constructor(ports: LoopPorts) {
    this.#ports = ports;
  }

  /** Returns the function that cancels it. */
  add(run: () => void): () => void {
    const job: Job = { run };
    this.#jobs.push(job);
    this.#ports.afterPoll(this.#next);
    return () => {
      job.run = undefined;
    };
  }

  /** One in each callback, so that what its promises lead to comes before the next. */
  readonly #next = (): void => {
    const nowMs = this.#ports.nowMs();
    if (this.#startMs === undefined) {
      this.#startMs = nowMs;
      // Comes before all that is put off from now on.
      this.#ports.afterPoll(() => {
        this.#startMs = undefined;
      });
    } else if (nowMs - this.#startMs >= STRETCH_MS) {
      this.#ports.afterPoll(this.#next);
      return;
    }
    this.#jobs.shift()?.run?.();
  };
}
