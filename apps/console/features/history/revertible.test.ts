import { expect, test } from 'vitest';

import { revertibleOf } from './revertible.ts';

const entry = {
  action: 'service.scale',
  outcome: 'ok',
  target: { kind: 'service', id: 's1', name: 'web' },
  logIndex: 7,
} as const;
const node = { ...entry, action: 'node.update', target: { kind: 'node', id: 'n1' } };

test('recognizes revertible service, node and stack changes', () => {
  expect(revertibleOf(entry)).toEqual({ kind: 'service', id: 's1', logIndex: 7 });
  expect(
    revertibleOf({
      ...node,
      detailParts: [{ code: 'text', params: { availabilityBefore: 'active', availabilityAfter: 'drain' } }],
    }),
  ).toEqual({
    kind: 'node',
    id: 'n1',
    before: 'active',
    after: 'drain',
  });
  expect(revertibleOf({ ...entry, action: 'stack.deploy', target: { kind: 'stack', name: 'shop' } })).toEqual(
    {
      kind: 'stack',
      name: 'shop',
    },
  );
});

test.each([
  ['a denied request', { ...entry, outcome: 'denied' as const }],
  ['a restart', { ...entry, action: 'service.restart' }],
  ['a no-op', { ...entry, detailParts: [{ code: 'toRevision', params: { what: '3' } }, { code: 'none' }] }],
  ['a label change, whose values are not logged', { ...node, detail: 'labels' }],
  ['a target without an id', { ...entry, target: { kind: 'service', name: 'web' } }],
])('is not revertible: %s', (_, other) => {
  expect(revertibleOf(other)).toBeUndefined();
});

test('offers no revert for the first revision of a stack', () => {
  const deploy = { ...entry, action: 'stack.deploy', target: { kind: 'stack', name: 'shop' } };
  expect(
    revertibleOf({ ...deploy, detailParts: [{ code: 'revision', params: { what: '1' } }] }),
  ).toBeUndefined();
  expect(revertibleOf({ ...deploy, detailParts: [{ code: 'revision', params: { what: '12' } }] })?.kind).toBe(
    'stack',
  );
});
