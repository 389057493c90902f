import { expect, test } from 'vitest';

import { MemoryState } from '../consensus/state/testing/memory-state.ts';
import { AuditChainStarter } from './chain-starter.ts';

test('starts the chain once', async () => {
  const state = new MemoryState();
  const starter = new AuditChainStarter({ ...state.ports, auditHead: () => state.store.auditHead() });
  state.run((tx) => tx.create('cluster', { id: 'c', spec: { name: 'test' } } as never));
  await starter.reconcile();
  await starter.reconcile();
  expect(state.store.historyAfter(0)).toMatchObject([
    { record: { action: 'audit.startChain' }, chain: { number: 1 } },
  ]);
});
