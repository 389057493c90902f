import { expect, test } from 'vitest';

import type { ServiceSpec } from '@skep/model';

import { isDeclarativeUpdate, withReadMarker, withoutReadMarker } from './read-restrictions.ts';

const open: ServiceSpec = { name: 'db', task: { container: { image: 'app' } }, mode: { type: 'global' } };
const restricted = { ...open, labels: { 'skep.network.allow-from': 'none' } };

test('an update that returns what the client read is an edit, and a spec from a file is not', () => {
  const { labels } = withReadMarker(restricted);
  expect(isDeclarativeUpdate(labels, restricted)).toBe(false);
  expect(withoutReadMarker(labels)).toEqual(restricted.labels);
  expect(isDeclarativeUpdate({}, restricted)).toBe(true);
});

test('a service without restrictions has no marker, so its updates count as edits', () => {
  expect(withReadMarker(open)).toBe(open);
  expect(isDeclarativeUpdate(restricted.labels, open)).toBe(false);
});
