import { readFileSync, readdirSync } from 'node:fs';

import { expect, test } from 'vitest';

import { freshProc } from './fresh-proc.ts';

test('matches /proc on every call and leaks no descriptors', () => {
  const parameter = 'sys/net/ipv4/ip_local_port_range';
  const expected = readFileSync(`/proc/${parameter}`, 'utf8');
  freshProc();
  const before = readdirSync('/proc/self/fd').length;
  const seen = new Set(
    Array.from({ length: 200 }, () => readFileSync(`${freshProc()}/${parameter}`, 'utf8')),
  );
  expect([...seen]).toEqual([expected]);
  expect(readdirSync('/proc/self/fd').length).toBeLessThanOrEqual(before);
});
