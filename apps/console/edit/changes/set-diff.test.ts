import { expect, test } from 'vitest';

import { diffSet } from './set-diff.ts';

test('reports only the differing entries of an unordered list', () => {
  const before = ['TZ=UTC', 'LEVEL=info', 'OLD=1'];
  const after = ['LEVEL=debug', 'TZ=UTC'];
  expect(diffSet('task.container.env', before, after)).toEqual({
    removed: ['LEVEL=info', 'OLD=1'],
    added: ['LEVEL=debug'],
  });
});

test('treats a list that is not set as empty', () => {
  expect(diffSet('task.container.env', undefined, ['A=1'])).toEqual({ removed: [], added: ['A=1'] });
  expect(diffSet('task.container.env', ['A=1'], undefined)).toEqual({ removed: ['A=1'], added: [] });
});

test.each([
  ['command arguments', 'task.container.args', ['-a', '-b'], ['-b', '-c']],
  ['a reordered list', 'task.container.env', ['A=1', 'B=2'], ['B=2', 'A=1']],
])('returns undefined for %s', (_name, path, before, after) => {
  expect(diffSet(path, before, after)).toBeUndefined();
});
