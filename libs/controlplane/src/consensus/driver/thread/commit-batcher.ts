import { entrySizeBytes, type Entry } from '@skep/raft';

/** How long committed entries are batched when nothing waits for them. */
const DELAY_MS = 5;
/** A larger batch is delivered immediately, because the cost of a wakeup is small by comparison. */
const BATCH_BYTES_MAX = 128 * 1024;

/**
 * Batches committed entries for delivery to the application. The leader delivers immediately. A follower delays briefly
 * to avoid waking the main thread for every commit, unless a read is waiting.
 */
export class CommitBatcher {
  readonly #deliver: (entries: readonly Entry[]) => void;
  #entries: readonly Entry[] = [];
  #sizeBytes = 0;
  #timer: NodeJS.Timeout | undefined;
  #awaitedIndex = 0;

  constructor(deliver: (entries: readonly Entry[]) => void) {
    this.#deliver = deliver;
  }

  add(entries: readonly Entry[], isUrgent: boolean): void {
    this.#entries = this.#entries.length === 0 ? entries : [...this.#entries, ...entries];
    this.#sizeBytes += entries.reduce((sum, entry) => sum + entrySizeBytes(entry), 0);
    const isAwaited = (entries[0]?.logIndex ?? 0) <= this.#awaitedIndex;
    if (isUrgent || isAwaited || this.#sizeBytes > BATCH_BYTES_MAX) {
      this.flush();
    } else {
      this.#timer ??= setTimeout(() => {
        this.flush();
      }, DELAY_MS);
    }
  }

  /** Called when a read waits for `logIndex` to be applied. */
  onRead(logIndex: number): void {
    this.#awaitedIndex = Math.max(this.#awaitedIndex, logIndex);
    this.flush();
  }

  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const entries = this.#entries;
    if (entries.length > 0) {
      this.#entries = [];
      this.#sizeBytes = 0;
      this.#deliver(entries);
    }
  }
}
