import type { AppliedEntry } from './apply.ts';

/** Maximum number of entries buffered for the slowest watcher. */
export const WATCH_ENTRIES_MAX = 10_000;

/** Maximum number of buffered events, so that a burst of large entries cannot retain unbounded memory. */
export const WATCH_EVENTS_MAX = 100_000;

export type WatchResult =
  /** Applied entries in order, without gaps. Empty if there are no new ones. */
  | { readonly type: 'entries'; readonly entries: readonly AppliedEntry[] }
  /** The watcher has fallen too far behind. It must reread the state and continue from `logIndex`. */
  | { readonly type: 'resync'; readonly logIndex: number };

export interface WatchOptions {
  /** Called after an entry was applied, at most once until the next {@link Subscription.poll}. */
  readonly onReady?: () => void;
}

/** A reader's position in the shared buffer of recent entries. A slow reader uses no additional memory. */
export interface Subscription {
  /** Returns up to `entriesMax` entries that were applied since the last call. */
  poll(entriesMax?: number): WatchResult;
  close(): void;
}

interface Reader {
  position: number;
  isSignalled: boolean;
  readonly onReady: (() => void) | undefined;
}

/** Bounded buffer of unread entries. It releases entries early, because they retain old versions of objects. */
export class WatchRing {
  /** In ascending order of log index, possibly with gaps. */
  #entries: AppliedEntry[] = [];
  #eventCount = 0;
  /** Log index up to which entries were dropped from the ring. */
  #droppedUpTo: number;
  #lastIndex: number;
  readonly #readers = new Set<Reader>();

  constructor(logIndex: number) {
    this.#droppedUpTo = logIndex;
    this.#lastIndex = logIndex;
  }

  get size(): number {
    return this.#entries.length;
  }

  append(entry: AppliedEntry): void {
    this.#lastIndex = entry.logIndex;
    if (this.#readers.size === 0) {
      this.#droppedUpTo = entry.logIndex;
      return;
    }
    this.#entries.push(entry);
    this.#eventCount += entry.events.length;
    if (this.#entries.length > WATCH_ENTRIES_MAX * 1.1 || this.#eventCount > WATCH_EVENTS_MAX * 1.1) {
      this.#shrink();
    }
    this.#wake();
  }

  /** Forces all readers to resync, after a snapshot restore. */
  reset(logIndex: number): void {
    this.#lastIndex = logIndex;
    this.#clear();
    this.#wake();
  }

  subscribe(options: WatchOptions): Subscription {
    const reader: Reader = {
      position: this.#lastIndex,
      isSignalled: false,
      onReady: options.onReady,
    };
    this.#readers.add(reader);
    return {
      poll: (entriesMax = 1000) => this.#poll(reader, entriesMax),
      close: () => {
        this.#readers.delete(reader);
        this.#clearRead();
      },
    };
  }

  #poll(reader: Reader, entriesMax: number): WatchResult {
    reader.isSignalled = false;
    if (reader.position < this.#droppedUpTo || reader.position > this.#lastIndex) {
      reader.position = this.#lastIndex;
      this.#clearRead();
      return { type: 'resync', logIndex: this.#lastIndex };
    }
    const start = this.#firstAfter(reader.position);
    const entries = this.#entries.slice(start, start + entriesMax);
    reader.position = entries.at(-1)?.logIndex ?? reader.position;
    this.#clearRead();
    return { type: 'entries', entries };
  }

  /** Releases the entries that all readers have read. Under load, they are never all at the end at the same time. */
  #clearRead(): void {
    const slowest = Math.min(...Array.from(this.#readers, ({ position }) => position));
    for (const { events, logIndex } of this.#entries.splice(0, this.#firstAfter(slowest))) {
      this.#eventCount -= events.length;
      this.#droppedUpTo = logIndex;
    }
  }

  #clear(): void {
    this.#entries = [];
    this.#eventCount = 0;
    this.#droppedUpTo = this.#lastIndex;
  }

  /** Position in the ring of the first entry after a log index (binary search). */
  #firstAfter(logIndex: number): number {
    let low = 0;
    let high = this.#entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#entries[middle]?.logIndex ?? 0) > logIndex) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  #shrink(): void {
    let drop = Math.max(0, this.#entries.length - WATCH_ENTRIES_MAX);
    let events = this.#eventCount;
    for (let i = 0; i < this.#entries.length && (i < drop || events > WATCH_EVENTS_MAX); i += 1) {
      const entry = this.#entries[i];
      events -= entry?.events.length ?? 0;
      drop = Math.max(drop, i + 1);
      this.#droppedUpTo = entry?.logIndex ?? this.#droppedUpTo;
    }
    this.#entries = this.#entries.slice(drop);
    this.#eventCount = events;
  }

  #wake(): void {
    for (const reader of this.#readers) {
      if (!reader.isSignalled) {
        reader.isSignalled = true;
        reader.onReady?.();
      }
    }
  }
}
