import { pino } from 'pino';
import { expect, test, vi } from 'vitest';

import { DEFAULT_CERTIFICATE_SETTINGS, type Certificate } from '@skep/model';

import { AcmeAttempt } from './acme-attempt.ts';
import type { CertificatePorts } from './certificate-ports.ts';

/** Returns an attempt with an order and a record, whose timers fire at once and advance its clock. */
function attemptWith(network: object): { attempt: AcmeAttempt; stored: Certificate } {
  let nowMs = 0;
  const order = { url: 'order', keyPem: '', createdAtMs: 0 };
  const stored = {
    id: 'c',
    name: 'myexample.com',
    source: 'acme',
    order,
    challengeRecord: { name: 'n', value: 'v' },
  } as Certificate;
  const tx = { patch: (_kind: string, _id: string, fields: object) => Object.assign(stored, fields) };
  const after = (delayMs: number, fire: () => void) => {
    nowMs += delayMs;
    queueMicrotask(fire);
    return () => undefined;
  };
  const ports = {
    network,
    clock: { nowMs: () => nowMs, monotonicMs: () => nowMs },
    timers: { after },
    update: (_: unknown, fn: (tx: object) => unknown) => Promise.resolve({ value: fn(tx) }),
    random: () => 0,
    newId: () => 'id',
    log: pino({ level: 'silent' }),
  } as unknown as CertificatePorts;
  const context = {
    settings: DEFAULT_CERTIFICATE_SETTINGS,
    settingsRevision: 0,
    signal: new AbortController().signal,
  };
  return { attempt: new AcmeAttempt(ports, stored, context), stored };
}

test.each([true, false])(
  'the Retry-After of a successful response does not bind (validating: %s)',
  async (isValidating) => {
    const readOrder = () => Promise.resolve({ status: 'processing', retryAfterMs: 86_400_000, isValidating });
    const { attempt, stored } = attemptWith({ openAccount: () => Promise.resolve({ readOrder }) });
    await attempt.run({ keyPem: '', thumbprint: '' });
    expect(stored.failure).not.toHaveProperty('retryAtMs');
    expect(stored.nextAttemptAtMs).toBeLessThan(600_000);
    expect(stored.order === undefined).toBe(isValidating);
  },
);

test('gives up the removal of a record after four failures', async () => {
  const updateRecord = vi.fn<() => Promise<void>>().mockRejectedValue(new Error('unavailable'));
  const { attempt, stored } = attemptWith({ updateRecord });
  await attempt.cleanUp();
  expect([updateRecord.mock.calls.length, stored.challengeRecord]).toEqual([4, undefined]);
});
