import { rootCertificates } from 'node:tls';

import type { Client } from '@skep/contract';
import { expect, test } from 'vitest';

import { checkDockerListener } from './docker-listener.ts';

const DAY = 86_400_000;
const certificate = (name: string, days: number) => ({
  id: `id-${name}`,
  name,
  ownerName: 'ada',
  createdAtMs: 0,
  expiresAtMs: days * DAY,
});

async function check(listener: object, nowMs: number): Promise<string[]> {
  const response = {
    endpoints: [],
    ...listener,
    items: [certificate('traefik', 90), certificate('other', 366)],
  };
  const findings = await checkDockerListener(
    { client: { call: () => Promise.resolve(response) } as Client },
    nowMs,
  );
  return findings.map(({ text }) => text);
}

test('doctor reports expiring certificates and failing listeners only while the listener is enabled', async () => {
  const enabled = { caPem: rootCertificates[0] };
  expect(await check({}, 80 * DAY)).toEqual([]);
  expect(await check(enabled, DAY)).toEqual([]);
  expect(await check(enabled, 80 * DAY)).toEqual([
    expect.stringMatching(/traefik of ada expires .*swarm docker cert rm id-traefik/s),
  ]);
  expect(await check(enabled, 200 * 365 * DAY)).toEqual([expect.stringContaining('swarm docker rotate-ca')]);
  expect(await check({ ...enabled, endpoints: [{ node: 'h1', error: 'expired' }] }, DAY)).toEqual([
    'Docker API: h1: expired',
  ]);
});
