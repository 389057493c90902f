import { CONTROL, type StatusResponse, type StepCounts } from '@skep/buildkit';

/** Applies separately to command output and to all other messages, so that output never displaces a step. */
const BYTES_MAX = 1024 * 1024;

/** Encoded messages by sequence number. The oldest are dropped at the size limit. */
class MessageWindow {
  readonly messages = new Map<number, Uint8Array>();
  #bytes = 0;

  /** Returns whether messages were dropped. */
  add(sequence: number, message: Uint8Array): boolean {
    this.messages.set(sequence, message);
    this.#bytes += message.length;
    if (this.#bytes <= BYTES_MAX) {
      return false;
    }
    for (const [oldest, { length }] of this.messages) {
      this.messages.delete(oldest);
      this.#bytes -= length;
      if (this.#bytes <= BYTES_MAX * 0.9) {
        break;
      }
    }
    return true;
  }
}

/** Bounded copy of a build's progress for `docker buildx history logs`. Its readers never slow the build down. */
export class BuildLog {
  readonly #steps = new MessageWindow();
  readonly #output = new MessageWindow();
  readonly #states = new Map<string, 'running' | 'completed' | 'cached'>();
  readonly #readers = new Set<() => void>();
  #length = 0;
  #warnings = 0;
  #isTruncated = false;
  #isClosed = false;

  get counts(): StepCounts {
    const states = [...this.#states.values()];
    return {
      totalSteps: states.length,
      completedSteps: states.filter((state) => state !== 'running').length,
      cachedSteps: states.filter((state) => state === 'cached').length,
      warnings: this.#warnings,
    };
  }

  append({ vertexes = [], statuses = [], logs = [], warnings = [] }: Partial<StatusResponse>): void {
    for (const { digest, completed, cached } of vertexes) {
      const endState = cached === true ? 'cached' : 'completed';
      this.#states.set(digest, completed === undefined ? 'running' : endState);
    }
    this.#warnings += warnings.length;
    const finished = statuses.filter(({ completed }) => completed !== undefined);
    if (vertexes.length + finished.length + warnings.length > 0) {
      this.#add(this.#steps, { vertexes, statuses: finished, warnings });
    }
    for (const log of logs) {
      if (this.#add(this.#output, { logs: [log] }) && !this.#isTruncated) {
        this.#isTruncated = true;
        const msg = Buffer.from('[output truncated: the build history keeps the last 1 MiB]\n');
        this.#add(this.#steps, { logs: [{ ...log, msg }] });
      }
    }
    this.#readers.forEach((wake) => wake());
  }

  close(): void {
    this.#isClosed = true;
    this.#readers.forEach((wake) => wake());
  }

  /** Yields the retained messages, encoded, and follows new ones until the log is closed. */
  async *read(signal?: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    let resume: (() => void) | undefined;
    const wake = (): void => resume?.();
    this.#readers.add(wake);
    signal?.addEventListener('abort', wake);
    try {
      for (let next = 0; signal?.aborted !== true && (next < this.#length || !this.#isClosed);) {
        if (next === this.#length) {
          await new Promise<void>((resolve) => (resume = resolve));
          continue;
        }
        const message = this.#steps.messages.get(next) ?? this.#output.messages.get(next);
        next += 1;
        if (message !== undefined) {
          yield message;
        }
      }
    } finally {
      this.#readers.delete(wake);
      signal?.removeEventListener('abort', wake);
    }
  }

  #add(window: MessageWindow, message: Partial<StatusResponse>): boolean {
    this.#length += 1;
    return window.add(this.#length - 1, CONTROL.statusResponse.encode(message));
  }
}
