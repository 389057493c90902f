import type { MessagePort } from 'node:worker_threads';

import { processTimers } from '@skep/io/timers';
import type { Clock, Timers } from '@skep/kernel';
import type { ReadTx, WriteTx } from '@skep/store';
import { pino } from 'pino';

import { Dispatcher } from '../../cluster/dispatcher/dispatcher.ts';
import { leaderLoops } from '../../cluster/loops/leader-loops.ts';
import { managerIds } from '../../cluster/membership/manager-list.ts';
import type { CommittedBatch } from '../../consensus/driver/raft-handle.ts';
import { objectIds } from '../../consensus/state/object-ids.ts';
import { Replica, type ReplicationPort } from '../../consensus/state/replica.ts';
import { BridgedChannels } from '../../transport/bridge/bridged-channel.ts';

/** The commit latency: one disk write for all pending proposals. */
const COMMIT_MS = 2;

/** A fake Raft thread that commits proposals after {@link COMMIT_MS}. */
class FakeRaft implements ReplicationPort {
  readonly #timers: Timers;
  #waiting: { readonly data: Uint8Array; readonly resolve: (at: { logIndex: number }) => void }[] = [];
  #logIndex = 0;
  #onCommitted: (batch: CommittedBatch) => void = () => undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  propose(data: Uint8Array): Promise<{ readonly logIndex: number }> {
    if (this.#waiting.length === 0) {
      this.#timers.after(COMMIT_MS, () => {
        this.#commit();
      });
    }
    return new Promise((resolve) => {
      this.#waiting.push({ data, resolve });
    });
  }

  #commit(): void {
    const committed = this.#waiting.map((waiting) => ({ ...waiting, logIndex: (this.#logIndex += 1) }));
    this.#waiting = [];
    this.#onCommitted({ entries: committed.map(({ data, logIndex }) => ({ logIndex, term: 1, data })) });
    committed.forEach(({ resolve, logIndex }) => {
      resolve({ logIndex });
    });
  }

  onCommitted(callback: (batch: CommittedBatch) => void): void {
    this.#onCommitted = callback;
  }

  applied(): void {
    // There is no flow control.
  }

  snapshotNeeded(): void {
    // The log is not stored.
  }

  status(): never {
    throw new Error('the replica asks for no status');
  }
}

const clock: Clock = { nowMs: () => Date.now(), monotonicMs: () => performance.now() };

/** A leader's control plane on one thread, without a disk: replica, loops, dispatcher and channels. */
export class BenchCore {
  readonly replica: Replica;
  readonly dispatcher: Dispatcher;
  readonly newId = objectIds();
  readonly #loops: { start(): void; stop(): void };
  readonly #channels: BridgedChannels;

  constructor(port: MessagePort) {
    const timers = processTimers;
    const log = pino({ level: process.env['SKEP_TEST_LOG'] ?? 'silent' });
    this.replica = new Replica({
      raft: new FakeRaft(timers),
      clock,
      timers,
      newId: this.newId,
      log,
      onBatch: () => undefined,
      onFatal: (error) => {
        throw error;
      },
    });
    const { store } = this.replica;
    const ports = {
      clock,
      log,
      newId: this.newId,
      view: <T>(fn: (tx: ReadTx) => T): T => fn(store.view()),
      update: this.replica.update.bind(this.replica),
      updateInBatches: this.replica.updateInBatches.bind(this.replica),
      managers: () => [{ nodeId: 'manager', addr: '10.0.0.1:2377' }],
      leaderAddr: () => '10.0.0.1:2377',
    };
    this.dispatcher = new Dispatcher({ ...ports, nodeId: 'manager', timers });
    this.#loops = leaderLoops(
      {
        ...ports,
        onApplied: (callback) => store.onApplied(callback),
        onRestored: (callback) => store.onRestored(callback),
      },
      timers,
    );
    store.onApplied((applied) => {
      this.dispatcher.onApplied(applied);
      if (applied.events.some(({ kind }) => kind === 'node')) {
        managerIds(store.view());
      }
    });
    this.#channels = new BridgedChannels(log);
    this.#channels.on('/session', (channel) => {
      this.dispatcher.accept(channel);
    });
    this.#channels.attach(port);
  }

  get view(): ReadTx {
    return this.replica.store.view();
  }

  start(): void {
    this.dispatcher.leadershipGained();
    this.#loops.start();
  }

  stop(): void {
    this.#loops.stop();
    this.dispatcher.stop();
    this.#channels.detach();
  }

  /** Runs an update as an API request would. */
  async change<T>(fn: (tx: WriteTx) => T): Promise<T> {
    const context = {
      actor: { name: 'bench', from: 'bench', via: 'system' },
      requestId: this.newId(),
    } as const;
    return (await this.replica.update(context, fn)).value;
  }
}
