import { expect, test } from 'vitest';

import type { StoredCopy } from './backup-summary.ts';
import { selectCopy } from './select-copy.ts';

const name = 'data';
const copy = (backup: string, node: string, fields: Partial<StoredCopy> = {}): StoredCopy => ({
  kind: 'volume',
  format: 'chunks',
  backup,
  node,
  name,
  dataId: 'd1',
  ...fields,
});
const noId = { dataId: undefined };

test.each([
  ['after a move', [copy('b2', 'h3'), copy('b1', 'h2')], 'b2'],
  [
    'if a later backup has older data',
    [copy('b2', 'h2', { clock: { a: 1 } }), copy('b1', 'h3', { clock: { a: 1, b: 1 } })],
    'b1',
  ],
  [
    'after an upgrade from 0.2.0 and a move',
    [copy('b3', 'h3'), copy('b2', 'h2'), copy('b1', 'h2', noId)],
    'b3',
  ],
])('selects the newest data %s', (_title, copies, backup) => {
  expect(selectCopy(copies, { name }).backup).toBe(backup);
});

test.each([
  ['diverged copies', [copy('b2', 'h3', { clock: { b: 1 } }), copy('b1', 'h2', { clock: { a: 1 } })]],
  ['a recreated volume', [copy('b2', 'h2', { dataId: 'd2' }), copy('b1', 'h2')]],
  ['copies by 0.2.0 from two nodes', [copy('b2', 'h3', noId), copy('b1', 'h2', noId)]],
  ['a damaged newest copy', [copy('b2', 'h2', { ...noId, damage: 'unreadable' }), copy('b1', 'h2')]],
])('requires a choice for %s', (_title, copies) => {
  expect(() => selectCopy(copies, { name })).toThrow(/--from b2.*--from b1 --node h2/s);
  expect(selectCopy(copies, { name, backup: 'b1', node: 'h2' }).backup).toBe('b1');
});

test('a node selects a replica, but not the copy from before a move', () => {
  const copies = [copy('b2', 'h1', { dataId: 'd2' }), copy('b2', 'h3'), copy('b1', 'h2')];
  expect(selectCopy(copies, { name, node: 'h1' }).dataId).toBe('d2');
  expect(() => selectCopy(copies, { name, node: 'h2' })).toThrow('is from another node');
});
