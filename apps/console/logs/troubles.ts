import type { Refusal, SourceNote } from './messages.ts';

/** Error codes that a retry cannot fix. */
const LASTING: ReadonlySet<string> = new Set([
  'invalid_argument',
  'not_found',
  'permission_denied',
  'unimplemented',
]);

/** Managers buffer lines to order them, so a task's last lines can arrive after its unreachable status. */
const LATE_MS = 1_000;

interface Noted {
  readonly note: SourceNote;
  readonly atMs: number;
  readonly connection: number;
}

/** Tracks the active errors of a log stream and of its sources. */
export class Troubles {
  readonly #notes = new Map<number, Noted>();
  #refusal: Refusal | undefined;
  /** The number of the connection that received the error. */
  #refusedAt = 0;
  #connection = 0;
  #isServed = false;

  get refused(): Refusal | undefined {
    return this.#refusal;
  }

  get notes(): readonly SourceNote[] {
    return [...this.#notes.values()].map(({ note }) => note);
  }

  /** Whether this connection delivered only an error that a retry would repeat. */
  get isLasting(): boolean {
    return !this.#isServed && this.#refusedAt === this.#connection && LASTING.has(this.#refusal?.code ?? '');
  }

  connected(): void {
    this.#connection += 1;
    this.#isServed = false;
  }

  refuse(refusal: Refusal): void {
    this.#refusal = refusal;
    this.#refusedAt = this.#connection;
  }

  note(note: SourceNote, atMs: number): void {
    this.#notes.set(note.task, { note, atMs, connection: this.#connection });
  }

  /**
   * Marks the connection as healthy and clears the errors of earlier connections, except for dropped lines. Returns
   * false if it was already marked.
   */
  serve(): boolean {
    if (this.#isServed) {
      return false;
    }
    this.#isServed = true;
    if (this.#refusedAt !== this.#connection) {
      this.#refusal = undefined;
    }
    for (const [task, { note, connection }] of this.#notes) {
      if (note.state === 'unreachable' && connection !== this.#connection) {
        this.#notes.delete(task);
      }
    }
    return true;
  }

  /** Records a line from a task. Returns true if this clears the task's unreachable state. */
  hear(task: number, atMs: number): boolean {
    const noted = this.#notes.get(task);
    return noted?.note.state === 'unreachable' && atMs - noted.atMs > LATE_MS && this.#notes.delete(task);
  }
}
