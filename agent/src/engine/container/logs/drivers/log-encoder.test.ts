import { expect, test } from 'vitest';

import { fluentdEncoder } from './fluentd.ts';
import { gelfEncoder } from './gelf.ts';
import { journaldEncoder } from './journald.ts';

type Origin = Parameters<typeof fluentdEncoder>[0];

test.each([
  ['gelf', (origin: Origin) => gelfEncoder(origin, false), ['container_name', '_image_id', 'id']],
  ['fluentd', fluentdEncoder, ['container_name', 'container_id', 'source', 'partial_id']],
  ['journald', journaldEncoder, ['container_name', 'syslog.identifier', 'priority', 'container-log-ordinal']],
])('a label cannot replace a built-in field of %s', (driver, encoderOf, labels) => {
  const attributes = { ...Object.fromEntries(labels.map((label) => [label, 'FORGED'])), team: 'payments' };
  const container = {
    id: 'id',
    name: 'real-name',
    hostname: 'host',
    imageId: '',
    imageName: '',
    command: '',
  };
  const encode = encoderOf({ ...container, createdAtMs: 0, driver, options: {}, tag: 'tag', attributes });
  const text = encode([
    { stream: 'stdout', time: '2026-01-01T00:00:00.000000001Z', bytes: 'line' },
  ]).packets.join('');
  expect(text).toMatch(/real-name.*payments/s);
  expect(text).not.toContain('FORGED');
});
