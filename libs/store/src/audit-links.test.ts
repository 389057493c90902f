import type { AuditRecord, Node } from '@skep/model';
import { expect, test } from 'vitest';

import { encodeEntry } from './entry.ts';
import { toEntry } from './plan.ts';
import { Store } from './store.ts';
import { oldStore } from './testing/previous-release.ts';
import type { WriteTx } from './tx.ts';

function run(store: Store, fn: (tx: WriteTx) => unknown): void {
  const index = store.logIndex + 1;
  store.apply(encodeEntry(toEntry(store.plan(fn, { nowMs: index }), { newId: () => String(index) })), index);
}

function audit(store: Store, fields: Partial<AuditRecord> = {}): number | undefined {
  const actor = { name: 'system', from: 'test', via: 'system' } as const;
  const record = { actor, action: 'a.b', target: { kind: 'a' }, outcome: 'ok', requestId: 'r' } as const;
  run(store, (tx) => tx.record({ type: 'audit', atMs: tx.nowMs, ...record, ...fields }));
  return store.historyAfter(store.logIndex - 1)[0]?.chain?.number;
}

test('links audit records from the start of the chain, also across a snapshot without them', () => {
  const [store, restored] = [new Store(), new Store()];
  expect([audit(store), audit(store, { startsChain: true }), audit(store)]).toEqual([undefined, 1, 2]);
  run(store, (tx) => tx.trimHistory(store.logIndex));
  restored.restore(store.snapshot());
  expect([audit(store), audit(restored)]).toEqual([3, 3]);
  expect(restored.auditHead()).toEqual(store.auditHead());
});

test('in a log of format 1, a manager before 0.4.0 ends the chain, and a joining one does not', () => {
  const store = oldStore({});
  const manager = { raftId: 1, addr: 'a', reachability: 'reachable', isLeader: false } as NonNullable<
    Node['manager']
  >;
  const setLevel = (level: number): void =>
    run(store, (tx) => tx.patch('node', 'n', { manager: { ...manager, level } }));
  audit(store, { startsChain: true });
  const spec = { role: 'manager', availability: 'active' } as const;
  run(store, (tx) => tx.create('node', { id: 'n', spec, status: { state: 'ready', addr: '' }, manager }));
  setLevel(8);
  expect(audit(store)).toBe(2);
  setLevel(7);
  expect(audit(store)).toBeUndefined();
  // A start that raced with the downgrade must not outlast the upgrade.
  audit(store, { startsChain: true });
  setLevel(8);
  expect(audit(store)).toBeUndefined();
});
