import { createPublicKey } from 'node:crypto';

import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { renewCertificate, type IssuedIdentity } from '../../cluster/certificate-client.ts';
import type { IdentityStore, NodeTls } from '../../cluster/identity-store.ts';
import { CertificateRenewer } from './certificate-renewer.ts';

vi.mock('../../cluster/certificate-client.ts');
// A fake certificate is its validity period as JSON.
vi.mock('../../cluster/identity-store.ts', () => ({ certificateTimes: JSON.parse }));

const DAY_MS = 86_400_000;
const leader = vi.mocked(renewCertificate);
let renewer: CertificateRenewer;
let tls: NodeTls;

function issuedDaysAgo(days: number): IssuedIdentity {
  const fromMs = Date.now() - days * DAY_MS;
  return {
    certificatePem: JSON.stringify({ fromMs, toMs: fromMs + 90 * DAY_MS }),
    caPem: '',
  } as IssuedIdentity;
}

beforeEach(() => {
  vi.useFakeTimers();
  leader.mockReset();
  tls = { ...issuedDaysAgo(100), keyPem: '' };
  renewer = new CertificateRenewer({
    identity: {
      readTls: async () => tls,
      writeTls: async (next: NodeTls) => (tls = next),
    } as unknown as IdentityStore,
    hostname: 'h1',
    managers: () => [],
    onRootRemoved: () => undefined,
    log: pino({ level: 'silent' }),
  });
});

afterEach(() => {
  renewer.stop();
  vi.useRealTimers();
});

test("renews again at the next check if the leader's clock was behind for a moment", async () => {
  leader.mockResolvedValueOnce(issuedDaysAgo(100)).mockResolvedValue(issuedDaysAgo(0));
  renewer.start();
  await vi.advanceTimersByTimeAsync(1);
  expect(renewer.problem).toMatch(/expired/);
  await vi.advanceTimersByTimeAsync(5000);
  expect(renewer.problem).toBeUndefined();
});

test("slows down to one renewal a minute while the leader's clock stays behind", async () => {
  leader.mockResolvedValue(issuedDaysAgo(100));
  renewer.start();
  await vi.advanceTimersByTimeAsync(120_000);
  leader.mockClear();
  await vi.advanceTimersByTimeAsync(600_000);
  expect(leader).toHaveBeenCalledTimes(10);
});

test('repeats a failed renewal with the same key, and uses a new key for the next one', async () => {
  leader.mockRejectedValueOnce(new Error('timed out')).mockResolvedValue(issuedDaysAgo(0));
  const requestsForStoredKey = (): boolean[] => {
    const key = createPublicKey(tls.keyPem).export({ type: 'spki', format: 'der' });
    return leader.mock.calls.map(([, , { csrPem }]) =>
      Buffer.from(csrPem.replaceAll(/-----.*-----/g, ''), 'base64').includes(key),
    );
  };
  await expect(renewer.renew()).rejects.toThrow('timed out');
  await renewer.renew();
  expect(requestsForStoredKey()).toEqual([true, true]);
  await renewer.renew();
  expect(requestsForStoredKey()).toEqual([false, false, true]);
});
