import { expect, test } from 'vitest';

import { claimedPorts, nextClaims, type ClaimInput, type DaemonClaim } from './daemon-claims.ts';
import type { HostListener } from './host-listeners.ts';

const on = (daemon: HostListener['daemon'], ...ports: number[]): Pick<ClaimInput, 'listeners'> => ({
  listeners: ports.map((port) => ({ daemon, protocol: 'tcp', port })),
});
const at = (seconds: number): Pick<ClaimInput, 'nowMs'> => ({ nowMs: seconds * 1000 });
const ENABLED = { configuredSsh: [{ protocol: 'tcp', port: 22 }] };
const CONTESTED = { ...on('other', 80, 81), contested: new Set(['tcp/80']) };
const IDLE: ClaimInput = {
  listeners: [],
  configuredSsh: [],
  contested: new Set(),
  takeoverDelayMs: 10_000,
  nowMs: 0,
};

test.each<[string, Partial<ClaimInput>[], number[]]>([
  ['a stopped daemon keeps a contested port', [CONTESTED, at(100), at(109)], [80]],
  ['it loses the port after the delay', [CONTESTED, at(100), at(110)], []],
  [
    'each stop gets the full delay',
    [CONTESTED, at(1), { ...on('other', 80), ...at(5) }, at(9), at(18)],
    [80],
  ],
  ['without a delay it claims nothing', [{ ...CONTESTED, takeoverDelayMs: 0 }], []],
  ['sshd needs no conflict and no delay', [on('ssh', 22), at(1), { ...at(300), takeoverDelayMs: 0 }], [22]],
  ['a disabled sshd loses its port', [on('ssh', 22), at(1), at(301)], []],
  [
    'an enabled sshd keeps the port that it really had',
    [on('ssh', 2222), ENABLED, { ...ENABLED, ...at(9999) }],
    [2222],
  ],
  ['an enabled sshd that never started gets its configured port', [ENABLED], [22]],
  ['sshd frees its port when it moves', [on('ssh', 22), on('ssh', 2222)], [2222]],
  [
    'one of two SSH servers can restart',
    [on('ssh', 22, 23), on('ssh', 23), { ...on('ssh', 23), ...at(59) }],
    [22, 23],
  ],
  [
    'a port that sshd dropped becomes free',
    [on('ssh', 22, 23), on('ssh', 23), { ...on('ssh', 23), ...at(60) }],
    [23],
  ],
  ['only the SSH socket of systemd counts', [{ ...on('systemd', 22, 9090), ...ENABLED }, at(1)], [22]],
])('%s', (_title, scans, expected) => {
  const claims = scans.reduce<DaemonClaim[]>(
    (previous, scan) => nextClaims(previous, { ...IDLE, ...scan }),
    [],
  );
  expect(claimedPorts(claims, scans.at(-1)?.configuredSsh ?? []).map(({ first }) => first)).toEqual(expected);
});
