import { expect, test } from 'vitest';

import { MASKED_VALUE } from '@skep/contract';

import { ignoredOptionFindings } from './ignored-options.ts';

test('names each ignored option with its remedy, and skips masked ones', () => {
  const options = { compress: 'yes', 'max-buffer-size': '4m', 'max-size': MASKED_VALUE };
  const task = { container: { image: 'app' }, logDriver: { name: 'json-file', options } };
  const findings = ignoredOptionFindings({ spec: { name: 'web', mode: { type: 'global' }, task } });
  expect(findings.map(({ text }) => text)).toEqual([
    expect.stringMatching(/web: compress is ignored.*use true or false/),
    expect.stringMatching(/web: max-buffer-size is ignored.*set mode=non-blocking/),
  ]);
});
