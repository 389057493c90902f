import type { Node } from '@skep/model';
import { toEntry, type Planned, type WriteTx } from '@skep/store';
import { expect, test } from 'vitest';

import { MiniCluster } from '../../loops/testing/mini-cluster.ts';
import { advanceNode } from './node-stages.ts';
import { registerNode } from './registration.ts';

const markDown = (tx: WriteTx): boolean =>
  advanceNode(tx, { nodeId: 'n1', stage: 'down', message: 'heartbeat failure', epoch: 1 });

function register(tx: WriteTx): number {
  const description = tx.get('node', 'n1')?.description as NonNullable<Node['description']>;
  return registerNode(tx, {
    nodeId: 'n1',
    hello: { t: 'hello', v: 1, description },
    remoteAddress: '10.1.0.1',
  });
}

/** A race between marking a node down and registering its next session. Both are planned on the same state. */
class Race {
  readonly #cluster = new MiniCluster();
  readonly down: Planned<boolean>;
  readonly back: Planned<number>;

  constructor() {
    this.#cluster.addNode('n1');
    this.#cluster.run(register);
    this.down = this.plan(markDown);
    this.back = this.plan(register);
  }

  plan<T>(fn: (tx: WriteTx) => T): Planned<T> {
    return this.#cluster.store.plan(fn, { nowMs: this.#cluster.nowMs });
  }

  /** Returns false on a conflict. */
  apply(planned: Planned<unknown>): boolean {
    const { store, newId } = this.#cluster;
    return store.apply(toEntry(planned, { newId }), store.logIndex + 1).error === undefined;
  }

  get state(): string | undefined {
    return this.#cluster.store.view().get('node', 'n1')?.status.state;
  }
}

test('a node ends up ready if it registers while it is being marked down', () => {
  const race = new Race();
  expect(race.apply(race.down)).toBe(true);
  // The registration was planned on a ready node. After a conflict it is retried.
  if (!race.apply(race.back)) {
    expect(race.apply(race.plan(register))).toBe(true);
  }
  expect(race.state).toBe('ready');
});

test('a node stays ready if it registers before it is marked down', () => {
  const race = new Race();
  expect(race.apply(race.back)).toBe(true);
  expect(race.apply(race.down)).toBe(false);
  expect(race.plan(markDown).value).toBe(false);
  expect(race.state).toBe('ready');
});
