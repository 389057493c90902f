import { expect, test } from 'vitest';

import { MemoryState } from '../../consensus/state/testing/memory-state.ts';
import { AuditChainStarter } from './chain-starter.ts';

test('starts the chain once, when the last manager is upgraded', async () => {
  const state = new MemoryState();
  const starter = new AuditChainStarter({ ...state.ports, auditHead: () => state.store.auditHead() });
  const manager = { raftId: 1, addr: 'a', reachability: 'reachable', isLeader: true, level: 7 } as const;
  state.run((tx) => {
    tx.create('cluster', { id: 'c', spec: { name: 'test' } } as never);
    const spec = { role: 'manager', availability: 'active' } as const;
    tx.create('node', { id: 'n', spec, status: { state: 'ready', addr: '' }, manager });
  });
  await starter.reconcile();
  expect(state.store.auditHead()).toBeUndefined();
  state.run((tx) => tx.patch('node', 'n', { manager: { ...manager, level: 8 } }));
  await starter.reconcile();
  await starter.reconcile();
  expect(state.store.historyAfter(0)).toMatchObject([
    { record: { action: 'audit.startChain' }, chain: { number: 1 } },
  ]);
});
