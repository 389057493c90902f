import { ManualClock } from '@skep/kernel';
import { Store, toEntry, type WriteTx } from '@skep/store';
import { expect, test, vi } from 'vitest';

import type { RaftHandle } from '../../consensus/driver/raft-handle.ts';
import type { Replica } from '../../consensus/state/replica.ts';
import { createBackup } from './create-backup.ts';
import { openBackup } from './format/backup-file.ts';

const PASSPHRASE = 'correct horse battery';

test('encodes the state in small steps, while later entries are applied', async () => {
  const store = new Store();
  const run = (fn: (tx: WriteTx) => unknown): unknown =>
    store.apply(
      toEntry(store.plan(fn, { nowMs: 1 }), { newId: () => String(store.logIndex) }),
      store.logIndex + 1,
    );
  const actor = { name: 'ann', from: 'test', via: 'system' } as const;
  for (let index = 0; index < 80; index += 1) {
    const id = `c${String(index)}`;
    run((tx) => {
      tx.create('config', { id, spec: { name: id }, data: new Uint8Array(1) });
      for (let record = 0; record < 32; record += 1) {
        tx.record({
          type: 'audit',
          atMs: record,
          actor,
          requestId: id,
          action: 'config.create',
          target: { kind: 'config', id, name: id },
          outcome: 'ok',
        });
      }
    });
  }
  const digest = store.digest();
  const yields = vi.spyOn(globalThis, 'setImmediate');
  const raft = { status: () => ({ hasQuorum: false }) } as RaftHandle;
  const replica = { store, appliedRev: store.logIndex } as Replica;
  const backup = createBackup({ raft, replica, clusterId: 'c', clock: new ManualClock(1) }, PASSPHRASE);
  run((tx) => tx.remove('config', 'c79'));
  const { file } = await backup;
  const { length: steps } = yields.mock.calls;
  yields.mockRestore();
  // Ten steps each for the configs and the history.
  expect(steps).toBeGreaterThan(20);
  const restored = new Store();
  expect([...restored.restoreInSteps((await openBackup(file, PASSPHRASE)).data)].length).toBeGreaterThan(20);
  expect(restored.digest()).toBe(digest);
  expect(restored.historyAfter(0, 3000)).toEqual(store.historyAfter(0, 3000));
});
