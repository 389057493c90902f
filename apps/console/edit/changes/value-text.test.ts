import { expect, test } from 'vitest';

import { valueText } from './value-text.ts';

test.each([
  ['mode.replicas', 4, '4'],
  ['task.container.image', 'web:2', 'web:2'],
  ['task.container.args', ['-a', '-b'], '["-a","-b"]'],
  ['task.resources.limits.nanoCpus', 500_000_000, '0.5 CPU'],
  ['task.resources.limits.memoryBytes', 536_870_912, '512 MiB'],
  ['task.resources.limits.memoryBytes', 536_870_913, '536870913 B'],
  ['update.delayNs', 10_000_000_000, '10s'],
  ['update.delayNs', 1_500_000_000, '1500ms'],
  ['logRetention.periodMs', '604800000', '7d'],
  ['update.maxFailurePerMille', 125, '12.5%'],
  ['update.delayNs', undefined, ''],
])('%s: formats %j as %s', (path, value, text) => {
  expect(valueText(path, value)).toBe(text);
});

test('shortens the digest of an image, but not of other text', () => {
  const image = `web:2@sha256:${'0123456789abcdef'.repeat(4)}`;
  expect(valueText('task.container.image', image)).toBe('web:2@sha256:0123456789ab…');
  expect(valueText('task.container.hostname', image)).toBe(image);
});
