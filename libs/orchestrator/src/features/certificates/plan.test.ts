import { DEFAULT_CERTIFICATE_SETTINGS, type Certificate, type CertificateBundle } from '@skep/model';
import type { PatchFields } from '@skep/store';
import { beforeEach, describe, expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import {
  removeCertificate,
  renewCertificate,
  resolveCertificate,
  updateCertificateSettings,
  uploadCertificate,
} from './certificate.ts';
import { afterFailure, afterIssuance, shouldOrderUnchecked, type AttemptFailure } from './outcome.ts';
import { applyCertificateChanges, planCertificates, type CertificatePlan } from './plan.ts';
import { preflightFailure, unsupportedHostFailure, type Probe } from './preflight.ts';
import { afterRenewalPoll } from './renewal-info.ts';
import { certificateStatusOf, usedCertificates } from './status.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const HOST = 'app.example.com';
const ORDER = { url: 'https://ca.internal/order/1', keyPem: 'key', createdAtMs: 0 };

let store: TestStore;

beforeEach(() => {
  store = new TestStore();
});

function bundleOf(host: string, notAfterMs = 90 * DAY): CertificateBundle {
  return { hosts: [host], chainPem: 'chain', keyPem: 'key', issuer: 'CA', notBeforeMs: 0, notAfterMs };
}

function deploy(id: string, domain: string, options: Record<string, string> = {}): void {
  const labels = Object.fromEntries(
    Object.entries(options).map(([key, value]) => [`skep.domain.${key}`, value]),
  );
  const spec = aSpec(id, { labels: { 'skep.domain': domain, ...labels } });
  store.run((tx) => tx.create('service', { id, spec, specVersion: 1 }));
}

/** Applies changes until there are none, and returns the last plan. */
function settle(nowMs = 0): CertificatePlan {
  const plan = planCertificates(store.view, nowMs);
  store.run((tx) => applyCertificateChanges(tx, plan.changes));
  return plan.changes.length > 0 ? settle(nowMs) : plan;
}

const stored = (): Certificate => resolveCertificate(store.view, HOST);
const patch = (fields: PatchFields<Certificate>) =>
  store.run((tx) => tx.patch('certificate', stored().id, fields));
const due = (nowMs = 0): string[] => settle(nowMs).due.map(({ name, source }) => `${name} ${source}`);

function fail(failure: Omit<AttemptFailure, 'params'>, nowMs = 0, random = 0): number {
  const context = { nowMs, random, settingsRevision: 0 };
  return patch(afterFailure(stored(), { ...failure, params: {} }, context)).nextAttemptAtMs!;
}

describe('the hosts that get a certificate', () => {
  test('are those whose TLS the proxy terminates, unless an upload matches', () => {
    deploy('a', `${HOST}/a, app.localhost, www.shop.com`, { 'redirect-from': 'old.example.com' });
    deploy('b', `${HOST}/b, ${HOST}/c`, { certificate: 'internal' });
    deploy('plain', 'plain.example.com', { certificate: 'none' });
    deploy('raw', 'raw.example.com', { protocol: 'passthrough' });
    deploy('shadowed', 'raw.example.com');
    store.run((tx) => uploadCertificate(tx, 'shop', bundleOf('*.shop.com')));
    expect(due()).toEqual([`${HOST} internal`, 'app.localhost internal', 'old.example.com acme']);
  });
});

describe('an upload that nears its expiry', () => {
  const used = (days: number): string[] =>
    usedCertificates(store.view, days * DAY).map(({ source, state }) => `${source} ${state}`);

  beforeEach(() => {
    deploy('web', HOST);
    store.run((tx) => uploadCertificate(tx, 'shop', bundleOf(HOST, 365 * DAY)));
  });

  test('is followed by an automatic certificate, which is ordered 14 days before', () => {
    expect(settle(351 * DAY - 1)).toMatchObject({ due: [], nextAtMs: 351 * DAY });
    expect(due(351 * DAY)).toEqual([`${HOST} acme`]);
    patch(afterIssuance({ ...bundleOf(HOST, 441 * DAY), notBeforeMs: 351 * DAY }, 351 * DAY, 0));
    expect(used(364)).toEqual(['uploaded expiring', 'acme valid']);
    expect(used(365)).toEqual(['acme valid']);
  });

  test('is reported together with the order that fails', () => {
    settle(351 * DAY);
    fail({ code: 'certificate.noProvider' }, 351 * DAY);
    expect(used(366)).toEqual(['uploaded expired', 'acme failed']);
  });

  test('needs no order once another upload covers its host', () => {
    expect(due(351 * DAY)).toHaveLength(1);
    store.run((tx) => uploadCertificate(tx, 'all', bundleOf('*.example.com', 700 * DAY)));
    expect(due(352 * DAY)).toEqual([]);
    expect(used(365)).toEqual(['uploaded valid']);
  });
});

describe('an automatic certificate', () => {
  beforeEach(() => {
    deploy('web', HOST);
    settle();
  });

  test.each([90 * DAY, 10 * MINUTE])(
    'with a lifetime of %d ms is renewed in its last 33%% to 40%%',
    (lifetimeMs) => {
      const [earliest, latest] = [0, 0.999].map(
        (random) => patch(afterIssuance(bundleOf(HOST, lifetimeMs), 0, random)).nextAttemptAtMs!,
      );
      expect(earliest! / lifetimeMs).toBeCloseTo(0.6);
      expect(latest! / lifetimeMs).toBeCloseTo(2 / 3);
      expect(settle(latest! - 1)).toMatchObject({ due: [], nextAtMs: latest });
      expect(due(latest)).toHaveLength(1);
    },
  );

  test('is ordered again from a new directory, and is served until then', () => {
    patch({ ...afterIssuance(bundleOf(HOST), 0, 0), order: ORDER });
    store.run((tx) => updateCertificateSettings(tx, { directoryUrl: 'https://ca.internal/directory' }));
    expect(due()).toHaveLength(1);
    expect([stored().order, stored().bundle?.chainPem]).toEqual([undefined, 'chain']);
  });

  test('is kept for 30 days after its domain, without renewals', () => {
    patch(afterIssuance(bundleOf(HOST), 0, 0));
    store.run((tx) => tx.remove('service', 'web'));
    settle(40 * DAY);
    expect(settle(70 * DAY - 1)).toMatchObject({ due: [], nextAtMs: 70 * DAY });
    settle(70 * DAY);
    expect(store.view.count('certificate')).toBe(0);
  });

  test('is not removed before its challenge record', () => {
    patch({ order: ORDER, challengeRecord: { name: '_acme-challenge', value: 'value' } });
    store.run((tx) => tx.remove('service', 'web'));
    expect(settle().cleanups).toEqual([]);
    expect(settle(HOUR).cleanups).toHaveLength(1);
    patch({ challengeRecord: undefined });
    settle(HOUR);
    expect(store.view.count('certificate')).toBe(0);
  });

  test('that a user removes loses its challenge record first', () => {
    patch({
      bundle: bundleOf(HOST),
      order: ORDER,
      challengeRecord: { name: '_acme-challenge', value: 'value' },
    });
    store.run((tx) => tx.remove('service', 'web'));
    store.run((tx) => removeCertificate(tx, HOST));
    expect(settle().cleanups).toHaveLength(1);
    patch({ challengeRecord: undefined });
    settle();
    expect(store.view.count('certificate')).toBe(0);
  });

  test('is renewed earlier if the CA suggests it, but never later', () => {
    patch(afterIssuance(bundleOf(HOST), 0, 0));
    expect(settle()).toMatchObject({ polls: [], nextAtMs: 6 * HOUR });
    expect(settle(DAY).polls).toHaveLength(1);
    const poll = (start: number, end: number) =>
      patch(
        afterRenewalPoll(
          stored(),
          { startMs: start * DAY, endMs: end * DAY, retryAfterMs: 9 * DAY },
          { nowMs: DAY, random: 0.5 },
        ),
      ).nextAttemptAtMs! / DAY;
    expect([poll(80, 82), poll(10, 12)]).toEqual([54, 11]);
    expect(settle(DAY)).toMatchObject({ polls: [], due: [], nextAtMs: 2 * DAY });
    poll(-2, -1);
    expect(due(DAY)).toHaveLength(1);
    fail({ code: 'certificate.validation' }, 3 * DAY);
    expect(settle(3 * DAY).polls).toEqual([]);
  });

  test.each([
    ['certificate.portClosed', false, 9],
    ['certificate.wrongAddress', false, 0],
    ['certificate.wrongAddress', true, 9],
    ['certificate.noRecord', true, 9],
  ] as const)(
    'whose check fails with %s (renewal: %s) is ordered %d times on the first day',
    (code, isRenewal, count) => {
      patch({ bundle: isRenewal ? bundleOf(HOST) : undefined });
      const times: number[] = [];
      for (let nowMs = 0; nowMs < DAY; nowMs = stored().nextAttemptAtMs!) {
        const isOrdered = shouldOrderUnchecked(stored(), { code, params: {} }, nowMs);
        times.push(...(isOrdered ? [nowMs] : []));
        patch(
          afterFailure(
            stored(),
            { code, params: isOrdered ? { caDetail: 'timeout' } : {} },
            { nowMs, random: 0, settingsRevision: 0 },
          ),
        );
        expect(stored().nextAttemptAtMs! - nowMs).toBeLessThanOrEqual(10 * MINUTE);
      }
      expect(times).toHaveLength(count);
      expect(times.filter((atMs) => atMs <= HOUR).length).toBeLessThan(5);
      expect('caDetail' in stored().failure!.params).toBe(count > 0);
      store.run((tx) => renewCertificate(tx, HOST));
      expect(shouldOrderUnchecked(stored(), { code, params: {} }, DAY)).toBe(count > 0);
    },
  );

  test('keeps its backoff across a redeploy', () => {
    const atMs = fail({ code: 'certificate.validation' });
    store.run((tx) => tx.remove('service', 'web'));
    settle();
    deploy('web', HOST);
    expect(settle()).toMatchObject({ due: [], nextAtMs: atMs });
  });

  test('is rejected at most five times in an hour, even close to its expiry and between failed checks', () => {
    patch({ bundle: bundleOf(HOST, MINUTE) });
    const times = [0];
    while (times.length < 20) {
      times.push(
        fail({ code: 'certificate.noRecord' }, fail({ code: 'certificate.validation' }, times.at(-1))),
      );
    }
    expect(times.slice(5).filter((atMs, index) => atMs - times[index]! <= HOUR)).toEqual([]);
  });

  test('is retried at once with new settings, but never before Retry-After', () => {
    fail({ code: 'certificate.validation' });
    store.run((tx) => updateCertificateSettings(tx, { skipCheck: true }));
    expect(due()).toHaveLength(1);
    fail({ code: 'certificate.rateLimited', retryAfterMs: 2 * DAY });
    expect(settle()).toMatchObject({ due: [], nextAtMs: 2 * DAY });
    expect(store.errorOf((tx) => renewCertificate(tx, HOST))).toContain('for another 1d 23h');
  });

  test('keeps its order after a transient failure, for up to a day', () => {
    patch({ order: ORDER });
    fail({ code: 'certificate.unavailable' }, DAY);
    expect(stored().order).toEqual(ORDER);
    fail({ code: 'certificate.unavailable' }, DAY + 1);
    expect(stored().order).toBeUndefined();
  });

  test('reports a failed check only when it persists', () => {
    const states = [1, 2, 3].map(() => {
      fail({ code: 'certificate.portClosed' });
      return certificateStatusOf(stored(), 0).state;
    });
    expect(states).toEqual(['pending', 'pending', 'failed']);
    patch({ bundle: bundleOf(HOST) });
    expect([DAY, 90 * DAY].map((nowMs) => certificateStatusOf(stored(), nowMs).state)).toEqual([
      'expiring',
      'expired',
    ]);
  });
});

test('resetting the directory also resets its CA file and its external account', () => {
  const externalAccount = { keyId: 'kid', hmacKey: 'key' };
  store.run((tx) =>
    updateCertificateSettings(tx, { directoryUrl: 'https://ca.internal', caPem: 'CA', externalAccount }),
  );
  const settings = store.run((tx) => updateCertificateSettings(tx, { directoryUrl: null }));
  expect(settings).toEqual(DEFAULT_CERTIFICATE_SETTINGS);
});

test('an uploaded certificate is expiring in its last 30 days', () => {
  const uploaded = store.run((tx) => uploadCertificate(tx, 'shop', bundleOf(HOST, 365 * DAY)));
  expect([334, 336].map((days) => certificateStatusOf(uploaded, days * DAY).state)).toEqual([
    'valid',
    'expiring',
  ]);
});

test.each<[Probe['result'][], string | undefined]>([
  [[], 'certificate.noRecord'],
  [['proxy', 'noRoute'], undefined],
  [['noRoute'], 'certificate.portClosed'],
  [['proxy', 'closed'], 'certificate.portClosed'],
  [['closed', 'otherServer'], 'certificate.wrongAddress'],
])('the probes %j give the failure %s', (results, code) => {
  const probes = results.map((result) => ({ address: '192.0.2.1', result }));
  expect(preflightFailure(store.view, probes)?.code).toBe(code);
});

test.each([
  [HOST, 'certificate.reserved'],
  ['app.internal', 'certificate.reserved'],
  ['*.myexample.com', 'certificate.noProvider'],
  ['myexample.com', undefined],
])('with the default settings, %s gives the failure %s', (host, code) => {
  expect(unsupportedHostFailure(host, DEFAULT_CERTIFICATE_SETTINGS)?.code).toBe(code);
});

test.each([
  ['internal', ['app.test internal'], 'pending'],
  ['acme', [], 'valid'],
])(
  'an %s certificate from the future is reissued only if the leader set its dates',
  (source, names, state) => {
    const host = source === 'acme' ? HOST : 'app.test';
    deploy('web', host);
    settle();
    const fields = afterIssuance({ ...bundleOf(host, 170 * DAY), notBeforeMs: 80 * DAY }, 80 * DAY, 0);
    const certificate = store.run((tx) => tx.patch('certificate', resolveCertificate(tx, host).id, fields));
    expect([due(80 * DAY), due(0), certificateStatusOf(certificate, 0).state]).toEqual([[], names, state]);
  },
);
