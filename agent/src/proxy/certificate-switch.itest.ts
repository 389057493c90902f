import { afterAll, expect, onTestFinished, test, vi } from 'vitest';

import { reservePort } from '@skep/kernel/testing';
import type { WireCertificate } from '@skep/wire';

import { assignment, owner } from './testing/assignments.ts';
import { ProxyFixture, selfSigned } from './testing/proxy-fixture.ts';
import { fetchVia } from './testing/web-client.ts';

const HOUR_MS = 3_600_000;
const fixture = new ProxyFixture();
const [httpPort, httpsPort] = [await reservePort(), await reservePort()];

afterAll(() => fixture.remove());

function expiring(id: string, source: WireCertificate['source'], inMs: number): WireCertificate {
  const certificate = selfSigned(id, '*.test');
  return { ...certificate, source, bundle: { ...certificate.bundle, notAfterMs: Date.now() + inMs } };
}

test('switches from an upload that is about to expire, without a new assignment', async () => {
  const served = async () => (await fetchVia(httpsPort, 'https://app.test/')).subject;
  await fixture.apply(
    assignment({
      settings: { httpPort, httpsPort, trustedProxies: [] },
      owners: [owner('app', { '': 'app.test' })],
      certificates: [expiring('upload', 'uploaded', 2 * HOUR_MS), expiring('auto', 'acme', 99 * HOUR_MS)],
    }),
  );
  expect(await served()).toBe('upload');
  const realNow = Date.now;
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => realNow() + HOUR_MS);
  onTestFinished(() => clock.mockRestore());
  await expect.poll(served, { timeout: 30_000 }).toBe('auto');
});
