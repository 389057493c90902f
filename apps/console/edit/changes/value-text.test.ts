import { expect, test } from 'vitest';

import { valueText } from './value-text.ts';

test.each([
  ['mode.replicas', 4, '4'],
  ['task.container.image', 'web:2', 'web:2'],
  ['task.container.args', ['-a', '-b'], '["-a","-b"]'],
  ['task.resources.limits.nanoCpus', 500_000_000, '0.5'],
  ['task.resources.limits.memoryBytes', 536_870_912, '512M'],
  ['task.resources.limits.memoryBytes', 536_870_913, '536870913'],
  ['update.delayNs', 10_000_000_000, '10s'],
  ['update.delayNs', 1_500_000_000, '1500ms'],
  ['update.delayNs', undefined, ''],
])('%s: formats %j as %s', (path, value, text) => {
  expect(valueText(path, value)).toBe(text);
});
