import { expect, test } from 'vitest';

import { LANGUAGES } from '@skep/reasons/languages';

import { checkDomains } from './domains.ts';

const params = { domain: 'app.test', service: 'web', port: '80', node: 'h2' };
const check = (...codesByDomain: string[][]) =>
  checkDomains(
    codesByDomain.map((codes, index) => ({
      routeId: String(index),
      problems: codes.map((code) => ({ code, params, message: '' })),
    })),
    { texts: LANGUAGES.en, time: String },
  );

test('reports nothing without domains, and counts those without problems', () => {
  expect(check()).toEqual([]);
  expect(check([], [])).toEqual([{ isOk: true, text: 'domains: 2 configured, no problems found' }]);
});

test('fails for a wrong port, and once for a node without a proxy', () => {
  expect(check(['domain.refused', 'proxy.outdated'], ['proxy.outdated'])).toEqual([
    { isOk: false, text: expect.stringMatching(/no connections on port 80\.\n +Set the port/) },
    { isOk: false, text: expect.stringMatching(/^domains: h2 cannot serve domains/) },
  ]);
});

test('only hints at a service without tasks', () => {
  expect(check(['domain.noTasks'])).toMatchObject([{ isOk: true, isHint: true }]);
});

test('neither repeats nor contradicts the checks of nodes and certificates', () => {
  expect(check([], ['node.proxyMissing', 'proxy.unreachable', 'certificate.pending'])).toEqual([]);
});
