import { entrySizeBytes, type Entry } from '@skep/raft';

/** How long committed entries wait for others to go with, where nobody waits for them. */
const GATHER_MS = 5;
/** More than this does not wait: a wake-up is little beside it. */
const GATHER_BYTES_MAX = 128 * 1024;

/**
 * Committed entries on their way to the application. A leader's go on at once. On a follower each batch would wake the
 * main thread for news that nobody there asked for, so they gather for a moment, unless a read waits for them.
 */
export class Gathering {
  readonly #pass: (entries: readonly Entry[]) => void;
  #entries: readonly Entry[] = [];
  #sizeBytes = 0;
  #timer: NodeJS.Timeout | undefined;
  #awaitedIndex = 0;

  constructor(pass: (entries: readonly Entry[]) => void) {
    this.#pass = pass;
  }

  add(entries: readonly Entry[], isUrgent: boolean): void {
    this.#entries = this.#entries.length === 0 ? entries : [...this.#entries, ...entries];
    this.#sizeBytes += entries.reduce((sum, entry) => sum + entrySizeBytes(entry), 0);
    const isAwaited = (entries[0]?.logIndex ?? 0) <= this.#awaitedIndex;
    if (isUrgent || isAwaited || this.#sizeBytes > GATHER_BYTES_MAX) {
      this.flush();
    } else {
      this.#timer ??= setTimeout(() => {
        this.flush();
      }, GATHER_MS);
    }
  }

  /** A read waits until the application is at `logIndex`. */
  onRead(logIndex: number): void {
    this.#awaitedIndex = Math.max(this.#awaitedIndex, logIndex);
    this.flush();
  }

  /** Passes on what is there. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const entries = this.#entries;
    if (entries.length > 0) {
      this.#entries = [];
      this.#sizeBytes = 0;
      this.#pass(entries);
    }
  }
}
