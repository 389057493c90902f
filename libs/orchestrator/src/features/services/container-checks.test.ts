import { expect, test } from 'vitest';

import type { ContainerSpec, TaskSpec } from '@skep/model';

import { assertContainer } from './container-checks.ts';

const task = (container: Partial<ContainerSpec>, limits: object = {}): TaskSpec => ({
  container: { image: 'web', ...container },
  resources: { limits },
});
const MIB = 2 ** 20;

test.each([
  ['a quota alone', task({ tuning: { cpuQuotaMicros: 50_000 } })],
  ['unlimited swap', task({ tuning: { memorySwapBytes: -1 } })],
  ['more swap than memory', task({ tuning: { memorySwapBytes: 64 * MIB } }, { memoryBytes: 32 * MIB })],
  ['the host UTS namespace', task({ hostAccess: { utsMode: 'host' } })],
])('accepts %s', (_name, spec) => {
  expect(() => {
    assertContainer(spec);
  }).not.toThrow();
});

test.each([
  ['cpuQuotaMicros', task({ tuning: { cpuQuotaMicros: 50_000 } }, { nanoCpus: 1e9 })],
  ['cpuPeriodMicros', task({ tuning: { cpuPeriodMicros: 50_000 } }, { nanoCpus: 1e9 })],
  ['memorySwapBytes', task({ tuning: { memorySwapBytes: 64 * MIB } })],
  ['memorySwapBytes', task({ tuning: { memorySwapBytes: 16 * MIB } }, { memoryBytes: 32 * MIB })],
  ['hostname', task({ hostname: 'web', hostAccess: { utsMode: 'host' } })],
])('rejects conflicting settings at %s', (field, spec) => {
  expect(() => {
    assertContainer(spec);
  }).toThrow(
    expect.objectContaining({ fields: [expect.objectContaining({ path: expect.stringContaining(field) })] }),
  );
});
