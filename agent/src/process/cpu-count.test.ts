import { cpus } from 'node:os';

import { expect, test } from 'vitest';

import { onlineCpuCount } from './cpu-count.ts';

test('counts the same CPUs as Node', () => {
  expect(onlineCpuCount()).toBe(cpus().length);
});
