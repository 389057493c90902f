import { expect, test } from 'vitest';

import type { CertificateFacts } from '@skep/reasons';
import { LANGUAGES } from '@skep/reasons/languages';

import { checkCertificates } from './certificates.ts';

const check = (...certificates: Partial<CertificateFacts>[]) =>
  checkCertificates(
    certificates.map((each) => ({ name: 'shop', source: 'acme', state: 'valid', notAfterMs: 0, ...each })),
    { texts: LANGUAGES.en, time: (atMs) => `time ${atMs}` },
  );

test('reports nothing without certificates, and counts valid ones', () => {
  expect(check()).toEqual([]);
  expect(check({}, {})).toEqual([{ isOk: true, text: 'certificates: all 2 valid' }]);
});

test('fails for a failed renewal and an expired upload, but not for a pending certificate', () => {
  const failure = { code: 'certificate.noRecord', params: { nodes: '10.0.0.1' } };
  expect(
    check({ state: 'expiring', failure }, { state: 'expired', source: 'uploaded' }, { state: 'pending' }),
  ).toEqual([
    {
      isOk: false,
      text: expect.stringMatching(/not been renewed\. shop has no A or AAAA.*\n +Add a DNS record/),
    },
    { isOk: false, text: expect.stringMatching(/expired at time 0\.\n +Upload a new/) },
    { isOk: true, isHint: true, text: 'certificates: The certificate of shop is being issued.' },
  ]);
});
