import { expect, test } from 'vitest';

import { quotaChangeOf } from './quota-flags.ts';

test('changes only the limits that are given', () => {
  const change = quotaChangeOf({
    cpus: '1.5',
    ports: '0',
    buildMemory: '1g',
    registry: ['local'],
    unset: ['tasks', 'default-cpus'],
  });
  const before = {
    tasks: 1,
    memoryBytes: 5,
    registries: ['docker.io'],
    defaultLimits: { nanoCpus: 1e9 },
    builds: { concurrent: 0 },
  };
  expect(change(before)).toStrictEqual({
    memoryBytes: 5,
    nanoCpus: 1.5e9,
    publishedPorts: 0,
    registries: ['local'],
    builds: { concurrent: 0, memoryBytes: 2 ** 30 },
  });
});

test('rejects an unknown limit, and a change without limits', () => {
  expect(() => quotaChangeOf({ unset: ['disk'] })).toThrow('disk is not a limit; use cpus, memory');
  expect(() => quotaChangeOf({})).toThrow('no limit given');
});
