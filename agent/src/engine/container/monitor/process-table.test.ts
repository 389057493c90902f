import { expect, test } from 'vitest';

import { parseProcessTable } from './process-table.ts';

test('process tables keep only the processes of the container', () => {
  const output = 'UID   PID  PPID CMD\nroot   10     1 sh -c  x\nroot   11     1 other\n';
  expect(parseProcessTable(output, new Set([10]))).toEqual({
    titles: ['UID', 'PID', 'PPID', 'CMD'],
    processes: [['root', '10', '1', 'sh -c x']],
  });
  expect(() => parseProcessTable('A B\n', new Set())).toThrow('PID');
});
