import { setImmediate as yieldToEventLoop } from 'node:timers/promises';

import { mask, type StreamOp, type StreamServerFrame, type StreamTopic } from '@skep/contract';

import type { RequestScope } from '../access/request-scope.ts';
import type { FeedDelta, FeedReader, StateFeed } from './state-feed.ts';

/** The socket buffer size above which a client counts as slow. */
const BUFFERED_MAX = 512 * 1024;
const SLOW_CHECK_MS = 50;
const SNAPSHOT_ROWS = 2000;

export interface StreamSocket {
  readonly bufferedAmount: number;
  /** `written` is called when the text has been sent or has failed. */
  send(text: string, written?: () => void): void;
}

/** What a client may see. */
export interface StreamVisibility {
  readonly isMasked: () => boolean;
  readonly scope?: RequestScope;
  /** Equal for clients that see the same objects. */
  readonly key: string;
}

/** Caches the JSON of a delta's operations for all clients with the same topics that see the same objects. */
const opsTexts = new WeakMap<FeedDelta, Map<string, string>>();

/**
 * One client of the state stream. Deltas are not buffered for a slow client. Instead the changed keys are recorded, and
 * their current values are sent in one delta when the socket has drained. Memory is therefore bounded by the number of
 * objects, and the client's state may lag but stays consistent.
 */
export class StreamClient implements FeedReader {
  readonly #socket: StreamSocket;
  readonly #feed: StateFeed;
  readonly #topics: ReadonlySet<StreamTopic>;
  readonly #topicsKey: string;
  /** The IDs with unsent changes, by topic. */
  readonly #dirty = new Map<StreamTopic, Set<string>>();
  #rev = 0;
  #isSlow = false;
  #isIdle = false;
  /** Identifies the snapshot that is being sent. */
  #sending: object | undefined;
  #timer: NodeJS.Timeout | undefined;
  readonly #unsubscribe: () => void;
  readonly #isMasked: () => boolean;
  readonly #scope: RequestScope | undefined;
  /** Whether the rows that the client holds are masked. */
  #hasMaskedRows: boolean;

  constructor(
    socket: StreamSocket,
    feed: StateFeed,
    topics: readonly StreamTopic[],
    { isMasked, scope, key }: StreamVisibility,
  ) {
    this.#scope = scope;
    this.#isMasked = isMasked;
    this.#hasMaskedRows = isMasked();
    this.#socket = socket;
    this.#feed = feed;
    this.#topics = new Set(topics);
    this.#topicsKey = `${[...this.#topics].sort().join()} ${key}`;
    this.#unsubscribe = feed.subscribe(this);
  }

  close(): void {
    this.#sending = undefined;
    clearTimeout(this.#timer);
    this.#unsubscribe();
  }

  send(frame: StreamServerFrame): void {
    this.#socket.send(JSON.stringify(frame));
  }

  /** Sends the changes after `rev`. Returns false if they are no longer available and a snapshot is needed. */
  resume(rev: number): boolean {
    if (!this.#feed.reaches(rev)) {
      return false;
    }
    this.#rev = rev;
    for (const topic of this.#topics) {
      const ids = this.#feed.changedSince(rev, topic, this.#scope);
      if (ids.length > 0) {
        this.#dirty.set(topic, new Set(ids));
      }
    }
    this.#catchUp();
    return true;
  }

  /**
   * Sends a snapshot of the topics. A large one yields to the event loop between frames and stays at most two frames
   * ahead of the socket. Changes in the meantime are sent afterwards.
   */
  async sendSnapshot(): Promise<void> {
    this.#dirty.clear();
    this.#isSlow = false;
    this.#hasMaskedRows = this.#isMasked();
    const { rev } = this.#feed;
    const sending = {};
    this.#sending = sending;
    const topics = [...this.#topics].map((topic) => ({
      topic,
      rows: this.#feed.snapshot(topic, this.#scope),
    }));
    let written = Promise.resolve();
    let rowsSinceYield = 0;
    for (const { topic, rows } of topics) {
      let part = 0;
      do {
        const slice = this.#visible(
          rows.slice(part * SNAPSHOT_ROWS, (part + 1) * SNAPSHOT_ROWS).map((toRow) => toRow()),
        );
        const last = (part + 1) * SNAPSHOT_ROWS >= rows.length;
        const cols = [...new Set(slice.flatMap((row) => Object.keys(row)))];
        const values = slice.map((row) => cols.map((col) => row[col] ?? null));
        const before = written;
        written = this.#write({ t: 'snap', topic, rev, part, last, cols, rows: values });
        part += 1;
        rowsSinceYield += slice.length;
        if (rowsSinceYield >= SNAPSHOT_ROWS) {
          rowsSinceYield = 0;
          await before;
          await yieldToEventLoop();
          if (this.#sending !== sending) {
            return;
          }
        }
      } while (part * SNAPSHOT_ROWS < rows.length);
    }
    this.#sending = undefined;
    this.#rev = rev;
    this.#catchUp();
  }

  #visible<T>(rows: T): T {
    return this.#isMasked() ? mask(rows) : rows;
  }

  #write(frame: StreamServerFrame): Promise<void> {
    return new Promise((resolve) => {
      this.#socket.send(JSON.stringify(frame), () => {
        resolve();
      });
    });
  }

  /** A hidden tab receives only marks until it is active again. */
  setIdle(isIdle: boolean): void {
    this.#isIdle = isIdle;
    if (!isIdle) {
      this.#catchUp();
    }
  }

  /** Sends a heartbeat with the latest revision from which the client can resume. */
  mark(nowMs: number): void {
    if (this.#sending !== undefined) {
      return;
    }
    const isCurrent = !this.#isSlow && this.#dirty.size === 0;
    if (isCurrent) {
      this.#rev = Math.max(this.#rev, this.#feed.rev);
    }
    this.send({ t: 'mark', rev: this.#rev, ts: nowMs });
  }

  onDelta(delta: FeedDelta): void {
    if (this.#isMasked() !== this.#hasMaskedRows) {
      this.onReset();
      return;
    }
    if (this.#sending !== undefined || this.#isIdle || this.#isSlow || this.#dirty.size > 0) {
      this.#remember(this.#feed.visibleOps(delta, this.#scope));
      return;
    }
    if (this.#socket.bufferedAmount > BUFFERED_MAX) {
      this.#isSlow = true;
      this.#remember(this.#feed.visibleOps(delta, this.#scope));
      this.#watchSocket();
      return;
    }
    this.#sendDelta(delta);
  }

  onReset(): void {
    this.send({ t: 'gap', why: 'compacted' });
    void this.sendSnapshot();
  }

  #sendDelta(delta: FeedDelta): void {
    const ops = this.#opsText(delta);
    if (ops !== '[]') {
      const head = `{"t":"delta","prev":${String(this.#rev)},"rev":${String(delta.rev)},"ts":${String(delta.atMs)}`;
      this.#socket.send(`${head},"ops":${ops}}`);
      this.#rev = delta.rev;
    }
  }

  #opsText(delta: FeedDelta): string {
    const texts = opsTexts.get(delta) ?? new Map<string, string>();
    opsTexts.set(delta, texts);
    const key = `${this.#topicsKey} ${String(this.#hasMaskedRows)}`;
    let text = texts.get(key);
    if (text === undefined) {
      text = JSON.stringify(
        this.#visible(this.#feed.visibleOps(delta, this.#scope).filter(([topic]) => this.#topics.has(topic))),
      );
      texts.set(key, text);
    }
    return text;
  }

  #remember(ops: readonly StreamOp[]): void {
    for (const [topic, , id] of ops) {
      if (this.#topics.has(topic)) {
        const ids = this.#dirty.get(topic) ?? new Set<string>();
        this.#dirty.set(topic, ids.add(id));
      }
    }
  }

  #watchSocket(): void {
    this.#timer = setTimeout(() => {
      if (this.#socket.bufferedAmount > BUFFERED_MAX / 4) {
        this.#watchSocket();
      } else {
        this.#isSlow = false;
        this.#catchUp();
      }
    }, SLOW_CHECK_MS);
  }

  #catchUp(): void {
    if (this.#sending !== undefined || this.#isSlow || this.#isIdle || this.#dirty.size === 0) {
      return;
    }
    this.#feed.flush();
    const ops: StreamOp[] = [];
    for (const [topic, ids] of this.#dirty) {
      for (const id of ids) {
        const row = this.#feed.row(topic, id, this.#scope);
        ops.push(row === undefined ? [topic, '-', id] : [topic, '+', id, row]);
      }
    }
    this.#dirty.clear();
    const { rev } = this.#feed;
    this.send({ t: 'delta', prev: this.#rev, rev, ts: Date.now(), ops: this.#visible(ops) });
    this.#rev = rev;
  }
}
