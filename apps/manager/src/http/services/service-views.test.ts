import { Store, type ReadTx, type WriteTx } from '@skep/store';
import { expect, test, vi } from 'vitest';

import type { Task } from '@skep/model';
import { LANGUAGES } from '@skep/reasons/languages';

import { snapshotNodes } from '../../views/findings.ts';
import { ServiceViewCache, subjectOf, viewOf } from './service-views.ts';

const reader = { texts: LANGUAGES.en, time: String };
const NOW = 1_000_000;

class Cluster {
  readonly store = new Store();
  #index = 0;

  change(fn: (tx: WriteTx) => void): void {
    const { actions, nowMs, level } = this.store.plan(fn, { nowMs: 1 });
    this.#index += 1;
    this.store.apply({ level, id: String(this.#index), atMs: nowMs, actions }, this.#index);
  }

  get view(): ReadTx {
    return this.store.view();
  }
}

function cluster(): Cluster {
  const fixture = new Cluster();
  fixture.change((tx) => {
    tx.create('node', {
      id: 'n1',
      spec: { role: 'worker', availability: 'active' },
      status: { state: 'ready', addr: '10.0.0.1' },
    });
    for (const id of ['a', 'b', 'c']) {
      const task = { container: { image: 'sample' } };
      const mode = { type: 'replicated', replicas: 1 } as const;
      tx.create('service', { id, spec: { name: id, task, mode }, specVersion: 1 });
      tx.create('task', {
        id: `${id}1`,
        serviceId: id,
        serviceName: id,
        slot: 1,
        nodeId: 'n1',
        spec: task,
        specVersion: 1,
        status: { state: 'running', atMs: 1, message: 'started' },
        desiredState: 'running',
        networks: [],
      } satisfies Omit<Task, 'version' | 'createdAtMs' | 'updatedAtMs'>);
    }
  });
  return fixture;
}

test('serializes only changed services, and each text equals the view', () => {
  const fixture = cluster();
  const lines = new ServiceViewCache();
  const stringify = vi.spyOn(JSON, 'stringify');
  const list = (): number => {
    const tx = fixture.view;
    const reading = { nodeOf: snapshotNodes(tx), nowMs: NOW, reader };
    const before = stringify.mock.calls.length;
    const texts = tx.list('service').map((service) => lines.serialize(subjectOf(tx, service), reading));
    const count = stringify.mock.calls.length - before;
    expect(texts.map((text) => JSON.parse(text) as unknown)).toEqual(
      tx.list('service').map((service) => viewOf(subjectOf(tx, service), reading)),
    );
    return count;
  };
  try {
    expect(list()).toBe(3);
    expect(list()).toBe(0);
    fixture.change((tx) => tx.setTaskStatus('a1', { state: 'failed', atMs: 2, message: 'ended' }));
    expect(list()).toBe(1);
    // A service with a problem is not cached, because the problem depends on the time.
    expect(list()).toBe(1);
    fixture.change((tx) => tx.patch('service', 'b', { jobIteration: 1 }));
    expect(list()).toBe(2);
    fixture.change((tx) => tx.patch('node', 'n1', { status: { state: 'down', addr: '10.0.0.1' } }));
    expect(list()).toBe(3);
    lines.clear();
    fixture.change((tx) => tx.patch('node', 'n1', { status: { state: 'ready', addr: '10.0.0.1' } }));
    expect(list()).toBe(3);
    expect(list()).toBe(1);
  } finally {
    stringify.mockRestore();
  }
});

test('reuses the counts of a service until its task or node changes', () => {
  const fixture = cluster();
  const cache = new ServiceViewCache();
  const countsOf = (id: string) => {
    const tx = fixture.view;
    return cache.counts(subjectOf(tx, tx.get('service', id)!), { nodeOf: snapshotNodes(tx), nowMs: NOW });
  };
  const down = { tasks: { running: 0, desired: 1 }, slots: { healthy: 0, desired: 1 } };
  const [a, b] = [countsOf('a'), countsOf('b')];
  expect(a).toEqual({ tasks: { running: 1, desired: 1 }, slots: { healthy: 1, desired: 1 } });
  fixture.change((tx) => tx.setTaskStatus('a1', { state: 'failed', atMs: 2, message: 'ended' }));
  expect(countsOf('a')).toEqual(down);
  expect(countsOf('b')).toBe(b);
  fixture.change((tx) => tx.patch('node', 'n1', { status: { state: 'down', addr: '10.0.0.1' } }));
  expect(countsOf('b')).toEqual(down);
});
