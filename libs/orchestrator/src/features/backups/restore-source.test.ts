import { expect, test } from 'vitest';

import { TestStore } from '../../testing/test-store.ts';
import { adoptRestoreSource } from './restore-source.ts';

const folder = (path: string) => ({ type: 'folder', path }) as const;
const settings = {
  timing: { type: 'interval', everyMs: 3_600_000 },
  keep: { last: 3 },
  passphrase: 'a long passphrase',
} as const;

test.each([
  ['/first', '/second'],
  ['/moved', '/second'],
  ['/second', '/first'],
])('after a restore from %s, the second destination is %s', (source, secondary) => {
  const store = new TestStore();
  store.run((tx) =>
    tx.create('backupPlan', { ...settings, id: 'p1', place: folder('/first'), secondary: folder('/second') }),
  );
  store.run((tx) => {
    adoptRestoreSource(tx, folder(source), store);
  });
  expect(store.view.list('backupPlan')).toMatchObject([
    { ...settings, place: folder(source), secondary: folder(secondary) },
  ]);
});
