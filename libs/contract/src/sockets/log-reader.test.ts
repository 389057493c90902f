import { expect, test } from 'vitest';

import { LogReader } from './log-reader.ts';

test('resolves the task of each line from the task frames', () => {
  const reader = new LogReader();
  expect(reader.read({ t: 'tasks', add: [[0, 't1', 'web', 2, 'host-1', 1]] })).toEqual([]);
  expect(
    reader.read({
      t: 'l',
      b: [
        ['1700000000123456789', 0, 1, null, 'hello', 0],
        ['1700000000123456790', 0, 2, 'E', 'oops', 1],
      ],
    }),
  ).toEqual([
    { tsNs: '1700000000123456789', stream: 'stdout', text: 'hello', ...reader.task(0) },
    { tsNs: '1700000000123456790', stream: 'stderr', text: 'oops', ...reader.task(0) },
  ]);
  expect(reader.task(0)).toEqual({ taskId: 't1', service: 'web', slot: 2, node: 'host-1' });
});

test('throws an error frame with its code, or as internal if the code is unknown', () => {
  const readError = (code: string) => () => new LogReader().read({ t: 'error', code, message: 'service x' });
  expect(readError('not_found')).toThrow(
    expect.objectContaining({ code: 'not_found', message: 'service x' }),
  );
  expect(readError('something_new')).toThrow(expect.objectContaining({ code: 'internal' }));
});
