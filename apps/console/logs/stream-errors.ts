import type { StreamError, SourceStatus } from './messages.ts';

/** Error codes that a retry cannot fix. */
const PERMANENT_CODES: ReadonlySet<string> = new Set([
  'invalid_argument',
  'not_found',
  'permission_denied',
  'unimplemented',
]);

/** Managers buffer lines to order them, so a task's last lines can arrive after its unreachable status. */
const LATE_MS = 1_000;

interface StatusEntry {
  readonly note: SourceStatus;
  readonly atMs: number;
  readonly connection: number;
}

/** Tracks the active errors of a log stream and of its sources. */
export class StreamErrors {
  readonly #statuses = new Map<number, StatusEntry>();
  #error: StreamError | undefined;
  /** The number of the connection that received the error. */
  #errorConnection = 0;
  #connection = 0;
  #isHealthy = false;

  get error(): StreamError | undefined {
    return this.#error;
  }

  get notes(): readonly SourceStatus[] {
    return [...this.#statuses.values()].map(({ note }) => note);
  }

  /** Whether this connection delivered only an error that a retry would repeat. */
  get isPermanent(): boolean {
    return (
      !this.#isHealthy &&
      this.#errorConnection === this.#connection &&
      PERMANENT_CODES.has(this.#error?.code ?? '')
    );
  }

  /** Whether a source has failed, so that a new connection may deliver lines that are missing. */
  get hasGaps(): boolean {
    return (
      (this.#error !== undefined && !PERMANENT_CODES.has(this.#error.code)) ||
      this.notes.some(({ state, notice }) => state === 'unreachable' && notice?.code !== 'truncated')
    );
  }

  connected(): void {
    this.#connection += 1;
    this.#isHealthy = false;
  }

  recordError(error: StreamError): void {
    this.#error = error;
    this.#errorConnection = this.#connection;
  }

  recordStatus(note: SourceStatus, atMs: number): void {
    const previous = this.#statuses.get(note.task);
    // A source also ends after it has failed, and its lines are still missing.
    if (note.state !== 'ended' || previous?.connection !== this.#connection) {
      this.#statuses.set(note.task, { note, atMs, connection: this.#connection });
    }
  }

  /**
   * Marks the connection as healthy and clears the errors of earlier connections, except for dropped lines. Returns
   * false if it was already marked.
   */
  markHealthy(): boolean {
    if (this.#isHealthy) {
      return false;
    }
    this.#isHealthy = true;
    if (this.#errorConnection !== this.#connection) {
      this.#error = undefined;
    }
    for (const [task, { note, connection }] of this.#statuses) {
      if (note.state === 'unreachable' && connection !== this.#connection) {
        this.#statuses.delete(task);
      }
    }
    return true;
  }

  /** Records a line from a task. Returns true if this clears the task's unreachable state. */
  recordLine(task: number, atMs: number): boolean {
    const entry = this.#statuses.get(task);
    return entry?.note.state === 'unreachable' && atMs - entry.atMs > LATE_MS && this.#statuses.delete(task);
  }
}
