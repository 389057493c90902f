import { expect, test } from 'vitest';

import { parseRequest } from './guest.ts';

const NOW = 1_800_000_000_000;

test.each([
  ['docker', { kind: 'connect', path: '/run/skep/docker.sock' }],
  ['skep', { kind: 'connect', path: '/run/skep/skep.sock' }],
  ['tcp 5432', { kind: 'connect', port: 5432 }],
  ['off', { kind: 'run', argv: ['systemctl', 'poweroff'] }],
  [`clock ${String(NOW + 500)}`, { kind: 'nothing' }],
  [`clock ${String(NOW + 3_600_250)}`, { kind: 'run', argv: ['date', '--utc', '--set', '@1800003600.250'] }],
  ['tcp x', undefined],
  ['toString', undefined],
  ['', undefined],
])('parses the request "%s"', (line, action) => {
  expect(parseRequest(line, NOW)).toEqual(action);
});
