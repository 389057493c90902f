import { Inject, Injectable, type OnApplicationShutdown } from '@nestjs/common';
import type { StreamOp, StreamTopic } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { Clock } from '@skep/kernel';
import {
  canSeeOwner,
  isFiltered,
  ownershipOf,
  type Ownership,
  type ReadTx,
  type StoreEvent,
  type Subscription,
} from '@skep/store';

import { stateOf, type RequestScope } from '../access/request-scope.ts';
import { CLOCK, UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';
import { drain } from '../core/watch.ts';
import { KIND_OF_TOPIC, isPublished, toOp, toRow } from './rows.ts';

/** The stream operations of one or more applied log entries. */
export interface FeedDelta {
  /** Log index of the last entry in it. */
  readonly rev: number;
  readonly atMs: number;
  readonly ops: readonly StreamOp[];
  /** The owner of each operation's object. */
  readonly owners: readonly (Ownership | undefined)[];
}

/**
 * Maximum number of tombstones kept for resuming clients. Existing objects need none: their version shows when they
 * changed.
 */
const REMOVALS_MAX = 10_000;
/** Entries are batched for this long, so that load produces one delta instead of many. */
const BATCH_MS = 20;
const POLL_ENTRIES_MAX = 500;

interface Removal {
  readonly rev: number;
  readonly topic: StreamTopic;
  readonly id: string;
  readonly owner: Ownership | undefined;
}

export interface FeedReader {
  onDelta(delta: FeedDelta): void;
  /** Called when deltas were lost. The reader must reload the state. */
  onReset(): void;
}

/** A single watch on the store that feeds all stream clients. */
@Injectable()
export class StateFeed implements OnApplicationShutdown {
  #removals: Removal[] = [];
  /** The log index from which all removals are recorded. */
  #floor = 0;
  #rev = 0;
  #subscription: Subscription | undefined;
  #timer: NodeJS.Timeout | undefined;
  #lastFlushMs = 0;
  readonly #readers = new Set<FeedReader>();

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  start(): void {
    this.#reset();
    this.#subscription = this.controlPlane.watch({
      onReady: () => {
        this.#schedule();
      },
    });
    this.#schedule();
  }

  onApplicationShutdown(): void {
    clearTimeout(this.#timer);
    this.#subscription?.close();
    this.#subscription = undefined;
  }

  /** The log index that has been published to readers. */
  get rev(): number {
    return this.#rev;
  }

  subscribe(reader: FeedReader): () => void {
    this.#readers.add(reader);
    return () => this.#readers.delete(reader);
  }

  /** Reports whether a client can resume from `rev`. */
  reaches(rev: number): boolean {
    return rev >= this.#floor && rev <= this.#rev;
  }

  /** Returns the IDs of the objects created, changed or removed after a log index that the feed {@link reaches}. */
  changedSince(rev: number, topic: StreamTopic, scope?: RequestScope): string[] {
    return this.#view(scope, (tx) =>
      [
        ...this.#removals.filter(
          (each) => each.topic === topic && each.rev > rev && canSeeOwner(tx, each.owner),
        ),
        ...tx.list(KIND_OF_TOPIC[topic]).filter((object) => object.version > rev && isPublished(object)),
      ].map(({ id }) => id),
    );
  }

  /** Returns the operations of a delta that a reader may see. */
  visibleOps({ ops, owners }: FeedDelta, scope?: RequestScope): readonly StreamOp[] {
    return this.#view(scope, (tx) => {
      if (!isFiltered(tx)) {
        return ops;
      }
      // The changed columns of the cluster can name other projects' services, so it is sent as the reader sees it.
      return ops
        .filter((_, index) => canSeeOwner(tx, owners[index]))
        .map((op) =>
          op[0] === 'cluster' && op[1] !== '-'
            ? ['cluster', '+', op[2], this.row('cluster', op[2], scope) ?? {}]
            : op,
        );
    });
  }

  #view<T>(scope: RequestScope | undefined, read: (tx: ReadTx) => T): T {
    return this.controlPlane.view((tx) => read(stateOf(tx, scope)));
  }

  /** Publishes all pending changes, so that a snapshot read next matches {@link rev}. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#lastFlushMs = this.clock.monotonicMs();
    const ops: StreamOp[] = [];
    const owners: (Ownership | undefined)[] = [];
    let isReset = false;
    for (const result of drain(this.#subscription, POLL_ENTRIES_MAX)) {
      if (result.type === 'resync') {
        isReset = true;
        continue;
      }
      for (const entry of result.entries) {
        for (const event of entry.events.flatMap(splitRename)) {
          // Without readers, only removals need recording.
          const op = this.#readers.size > 0 || event.op === 'remove' ? toOp(event) : undefined;
          if (op !== undefined) {
            ops.push(op);
            const object = event.new ?? event.old;
            owners.push(object && this.controlPlane.view((tx) => ownershipOf(tx, event.kind, object)));
          }
        }
      }
    }
    if (isReset) {
      this.#reset();
      this.#readers.forEach((reader) => {
        reader.onReset();
      });
      return;
    }
    this.#rev = Math.max(this.#rev, this.controlPlane.appliedRev());
    if (ops.length > 0) {
      this.#append({ rev: this.#rev, atMs: this.clock.nowMs(), ops, owners });
    }
  }

  /** Returns a lazy row for each current object of a topic. Later changes do not affect them. */
  snapshot(topic: StreamTopic, scope?: RequestScope): readonly (() => Readonly<Record<string, unknown>>)[] {
    const kind = KIND_OF_TOPIC[topic];
    return this.#view(scope, (tx) =>
      tx
        .list(kind)
        .filter(isPublished)
        .map((object) => () => toRow(kind, object)),
    );
  }

  /** Returns the current row of an object, or undefined if it was removed. */
  row(topic: StreamTopic, id: string, scope?: RequestScope): Readonly<Record<string, unknown>> | undefined {
    const kind = KIND_OF_TOPIC[topic];
    return this.#view(scope, (tx) => {
      const object = tx.get(kind, id);
      return object === undefined ? undefined : toRow(kind, object);
    });
  }

  #schedule(): void {
    const sinceMs = this.clock.monotonicMs() - this.#lastFlushMs;
    this.#timer ??= setTimeout(
      () => {
        this.flush();
      },
      Math.max(0, BATCH_MS - sinceMs),
    );
  }

  #append(delta: FeedDelta): void {
    for (const [index, [topic, sign, id]] of delta.ops.entries()) {
      if (sign === '-') {
        this.#removals.push({ rev: delta.rev, topic, id, owner: delta.owners[index] });
      }
    }
    if (this.#removals.length > REMOVALS_MAX * 1.1) {
      const dropped = this.#removals.splice(0, this.#removals.length - REMOVALS_MAX);
      this.#floor = dropped.at(-1)?.rev ?? this.#floor;
    }
    this.#readers.forEach((reader) => {
      reader.onDelta(delta);
    });
  }

  #reset(): void {
    this.#removals = [];
    this.#rev = this.controlPlane.appliedRev();
    this.#floor = this.#rev;
  }
}

/** A network that moves with its stack leaves the view of one project, and enters that of another. */
function splitRename(event: StoreEvent): StoreEvent[] {
  if (event.kind !== 'network' || event.old === undefined || event.new === undefined) {
    return [event];
  }
  const { kind, id, old, new: next } = event;
  return old.spec.name === next.spec.name
    ? [event]
    : [
        { kind, id, op: 'remove', old },
        { kind, id, op: 'create', new: next },
      ];
}
