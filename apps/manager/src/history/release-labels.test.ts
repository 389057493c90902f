import { expect, test } from 'vitest';

import { releaseLabels } from './release-labels.ts';

const row = (revision: number, logIndex: number, message: string | null = null) => ({
  revision,
  logIndex: BigInt(logIndex),
  message,
  stackName: 'shop',
});

test('a service has the numbers of its stack, also across skipped releases, separate changes and batches', () => {
  const stack = [row(1, 10), row(2, 20), row(3, 30), row(4, 50)];
  const service = [2, 10, 30, 31, 32].map((index) => row(index, index));
  const labels = releaseLabels([...service, row(48, 48, 'stack shop revision 4'), row(60, 60)], stack);
  expect(Object.fromEntries(labels)).toEqual({ 10: '1', 30: '3', 31: '3.1', 32: '3.2', 48: '4', 60: '4.1' });
});
