import type { AuditDestinationView } from '@skep/contract';
import { backoffMs, defined, errorMessage, isDeepEqual } from '@skep/kernel';
import type {
  AuditCursor,
  AuditDestination,
  AuditHead,
  AuditPosition,
  AuditRecord,
  HistoryEntry,
} from '@skep/model';
import { auditDestinationsOf } from '@skep/orchestrator/admin/cluster/audit';
import type { WriteTx } from '@skep/store';

import {
  ControllerLoop,
  type Controller,
  type ControllerPorts,
  type Term,
} from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';

/** The interval at which new entries are sent and progress is stored. A failover repeats about this much. */
const PASS_MS = 1000;
const IDLE_MS = 10_000;
const RETRY = { baseMs: 1000, maxMs: 30_000 };
const BATCH_MAX = 100;
/** Records of all types that are read from the store at a time. */
const SCAN_MAX = 1000;

export type ForwardedEntry = Omit<HistoryEntry, 'id' | 'record'> & { readonly record: AuditRecord };

interface ForwarderPorts extends ControllerPorts, ChangesState {
  readonly newId: () => string;
  historyAfter(afterIndex: number, limit: number): HistoryEntry[];
  auditHead(): AuditHead | undefined;
  /** Reads entries from the leader's database, oldest first. Returns none if it runs without one. */
  readStored(after: AuditPosition, limit: number): Promise<ForwardedEntry[]>;
  /** Resolves when the receiver has accepted all entries. Rejects with an error whose message is shown to users. */
  send(destination: AuditDestination, entries: readonly ForwardedEntry[]): Promise<void>;
}

type Progress = Pick<AuditCursor, 'position' | 'lost'>;

/** The state of one destination in this term. */
interface Stream {
  destination: AuditDestination;
  progress: Progress;
  /** The store has no unsent audit record up to this log index. */
  scannedIndex: number;
  status: Pick<AuditDestinationView, 'sentAtMs' | 'error' | 'failingSinceMs'>;
  failures: number;
  retryAtMs: number;
  sending?: Promise<void> | undefined;
}

export type AuditForwarderLoop = ControllerLoop<AuditForwarder>;

export function auditForwarderLoop(ports: ForwarderPorts): AuditForwarderLoop {
  return new ControllerLoop(ports, (term) => new AuditForwarder(ports, term));
}

/**
 * Sends audit entries to each destination, in order and at least once. The stored cursor never passes an entry that the
 * receiver has not accepted, so a new leader can only repeat entries. Destinations do not wait for each other.
 */
class AuditForwarder implements Controller {
  readonly #ports: ForwarderPorts;
  readonly #term: Term;
  readonly #streams = new Map<string, Stream>();

  constructor(ports: ForwarderPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
  }

  onSettingsChanged(): void {
    this.#term.wake();
  }

  list(): AuditDestinationView[] {
    const head = this.#ports.auditHead();
    return this.#syncStreams().map(({ destination: { name, protocol, host, caPem }, progress, status }) => {
      const { number = Infinity } = progress.position;
      const pending = head === undefined || head.number < number ? undefined : head.number - number;
      return defined({ name, protocol, host, caPem, pending, lost: progress.lost, ...status });
    });
  }

  /** Sends the waiting entries of a destination without waiting for its backoff. The result is in {@link list}. */
  async flush(id: string): Promise<void> {
    const stream = this.#syncStreams().find(({ destination }) => destination.id === id);
    await stream?.sending;
    await (stream && this.#start(stream));
  }

  async reconcile(): Promise<number> {
    const streams = this.#syncStreams();
    for (const stream of streams) {
      if (this.#ports.clock.monotonicMs() >= stream.retryAtMs) {
        void this.#start(stream);
      }
    }
    await this.#storeCursors(streams);
    return streams.length === 0 ? IDLE_MS : PASS_MS;
  }

  #syncStreams(): Stream[] {
    const destinations = this.#ports.view(auditDestinationsOf);
    for (const id of this.#streams.keys()) {
      if (!destinations.some((destination) => destination.id === id)) {
        this.#streams.delete(id);
      }
    }
    return destinations.map((destination) => {
      const stream = this.#streams.get(destination.id) ?? this.#newStream(destination);
      if (!isDeepEqual(stream.destination, destination)) {
        // A result that was obtained with other settings does not count.
        Object.assign(stream, { destination, status: {}, failures: 0, retryAtMs: 0 });
      }
      this.#streams.set(destination.id, stream);
      return stream;
    });
  }

  #newStream(destination: AuditDestination): Stream {
    const { position = destination.start, lost } =
      this.#ports.view((tx) => tx.get('auditCursor', destination.id)) ?? {};
    return {
      destination,
      progress: defined({ position, lost }),
      scannedIndex: 0,
      status: {},
      failures: 0,
      retryAtMs: 0,
    };
  }

  #start(stream: Stream): Promise<void> {
    stream.sending ??= this.#sendAll(stream).finally(() => {
      stream.sending = undefined;
    });
    return stream.sending;
  }

  async #sendAll(stream: Stream): Promise<void> {
    const { clock, log } = this.#ports;
    const { destination } = stream;
    const isCurrent = (): boolean =>
      !this.#term.signal.aborted && this.#streams.get(destination.id)?.destination === destination;
    try {
      for (
        let batch = await this.#next(stream);
        batch.length > 0 && isCurrent();
        batch = await this.#next(stream)
      ) {
        await this.#ports.send(destination, batch);
        stream.progress = advance(stream.progress, batch, clock.nowMs());
        if (isCurrent()) {
          Object.assign(stream, { status: { sentAtMs: clock.nowMs() }, failures: 0, retryAtMs: 0 });
        }
      }
    } catch (cause) {
      if (isCurrent()) {
        const error = errorMessage(cause);
        if (stream.failures === 0) {
          log.warn({ destination: destination.name, reason: error }, 'failed to forward the audit log');
        }
        stream.status = { failingSinceMs: clock.nowMs(), ...stream.status, error };
        stream.retryAtMs = clock.monotonicMs() + backoffMs(stream.failures, RETRY);
        stream.failures += 1;
      }
    }
  }

  /** Returns the next entries. The database supplies those that the store has dropped during a long outage. */
  async #next(stream: Stream): Promise<ForwardedEntry[]> {
    const { position } = stream.progress;
    const buffered = this.#scan(stream);
    const skipped =
      buffered.length === 0 ? (this.#ports.auditHead()?.number ?? 0) : (buffered[0]?.chain?.number ?? 0) - 1;
    const stored =
      skipped > (position.number ?? Infinity) ? await this.#ports.readStored(position, BATCH_MAX) : [];
    const older = stored.filter((entry) => buffered[0] === undefined || isAfter(buffered[0], entry));
    return older.length > 0 ? older : buffered;
  }

  #scan(stream: Stream): ForwardedEntry[] {
    const { position } = stream.progress;
    for (;;) {
      const afterIndex = Math.max(stream.scannedIndex, position.logIndex - 1);
      const page = this.#ports.historyAfter(afterIndex, SCAN_MAX);
      const found = page.flatMap(({ record, ...entry }) =>
        record.type === 'audit' && isAfter(entry, position) ? [{ ...entry, record }] : [],
      );
      const last = page.at(-1);
      if (found.length > 0 || last === undefined) {
        return found.slice(0, BATCH_MAX);
      }
      // A full page may end within a log entry.
      stream.scannedIndex = Math.max(afterIndex + 1, last.logIndex - Number(page.length === SCAN_MAX));
    }
  }

  async #storeCursors(streams: readonly Stream[]): Promise<void> {
    const ids = new Set(streams.map(({ destination }) => destination.id));
    const stored = this.#ports.view((tx) => tx.list('auditCursor'));
    const orphans = stored.filter(({ id }) => !ids.has(id));
    const moved = streams.filter(
      ({ destination: { id, start }, progress }) =>
        !isDeepEqual(progress.position, stored.find((cursor) => cursor.id === id)?.position ?? start),
    );
    if (orphans.length + moved.length > 0) {
      await this.#ports.update(leaderContext(this.#ports), (tx) => {
        orphans.forEach(({ id }) => tx.remove('auditCursor', id));
        moved.forEach(({ destination, progress }) => putCursor(tx, destination.id, progress));
      });
    }
  }
}

function putCursor(tx: WriteTx, id: string, progress: Progress): void {
  if (tx.get('auditCursor', id) === undefined) {
    tx.create('auditCursor', { id, ...progress });
  } else {
    tx.patch('auditCursor', id, progress);
  }
}

function isAfter(a: Omit<AuditPosition, 'number'>, b: Omit<AuditPosition, 'number'>): boolean {
  return a.logIndex > b.logIndex || (a.logIndex === b.logIndex && a.seq > b.seq);
}

/** A jump in the numbers of the chain counts as lost entries. */
function advance(progress: Progress, sent: readonly ForwardedEntry[], nowMs: number): Progress {
  let { position, lost } = progress;
  for (const { logIndex, seq, chain } of sent) {
    const skipped = (chain?.number ?? 0) - (position.number ?? Infinity) - 1;
    lost = skipped > 0 ? { count: (lost?.count ?? 0) + skipped, atMs: nowMs } : lost;
    position = defined({ logIndex, seq, number: chain?.number });
  }
  return defined({ position, lost });
}
