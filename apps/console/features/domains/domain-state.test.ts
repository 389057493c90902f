import { expect, test } from 'vitest';

import type { CertificateView } from '@skep/contract';

import type { DomainItem } from '../../api/use-domains.ts';
import { messages } from '../../i18n/en.ts';
import { certificateState, domainState, mainUrlOf, problemsOf, proxyState } from './domain-state.ts';

const ROUTE: DomainItem['route'] = {
  name: '',
  port: 80,
  protocol: 'http',
  certificate: 'auto',
  allowHttp: false,
  stripPrefix: false,
  sticky: false,
  allow: [],
  accessLog: false,
};

function certificate(state: string, message?: string): CertificateView {
  const failure = message === undefined ? {} : { failure: { code: 'dns', message, atMs: 1 } };
  return {
    id: 'c',
    version: 1,
    createdAtMs: 1,
    updatedAtMs: 1,
    name: 'a.test',
    source: 'acme',
    hosts: [],
    state,
    ...failure,
  };
}

function item(part: Partial<DomainItem>): DomainItem {
  const address = { domain: 'a.test', host: 'a.test', path: '', url: 'https://a.test' };
  return {
    ...address,
    routeId: 's',
    route: ROUTE,
    targets: 1,
    problems: [],
    certificate: certificate('valid'),
    ...part,
  };
}

test.each<[string, Partial<DomainItem>]>([
  ['active', {}],
  ['noTargets', { targets: 0 }],
  ['active', { targets: 0, redirectTo: 'https://b.test' }],
  ['attention', { problems: [{ code: 'dns', message: 'wrong DNS' }] }],
  ['attention', { certificate: certificate('expired') }],
  ['pending', { certificate: certificate('pending') }],
  ['pending', { certificate: undefined }],
  ['active', { certificate: undefined, route: { ...ROUTE, certificate: 'none' } }],
  ['active', { certificate: undefined, route: { ...ROUTE, protocol: 'passthrough' } }],
])('a domain is %s with %j', (label, part) => {
  expect(domainState(item(part)).label).toBe(`domain.${label}`);
});

test('every translated state has a style, and an unknown state is shown as it is', () => {
  for (const state of Object.keys(messages.states.certificate)) {
    expect(certificateState({ state }).label).toBe(`certificate.${state}`);
  }
  for (const state of Object.keys(messages.states.proxy)) {
    expect(proxyState({ state }).label).toBe(`proxy.${state}`);
  }
  expect(certificateState({ state: 'revoked' })).toMatchObject({
    family: 'wait',
    params: { state: 'revoked' },
  });
});

test('the failure of a certificate is listed once', () => {
  const failed = certificate('failed', 'wrong DNS');
  expect(problemsOf(item({ certificate: failed }))).toEqual(['wrong DNS']);
  const problems = [{ code: 'dns', message: 'no certificate: wrong DNS' }];
  expect(problemsOf(item({ certificate: failed, problems }))).toEqual(['no certificate: wrong DNS']);
});

test('an application opens at its default route, and never at a redirect or a wildcard', () => {
  const redirect = item({ url: 'https://www.a.test', redirectTo: 'https://a.test' });
  const wildcard = item({ url: undefined });
  const api = item({ url: 'https://api.test', route: { ...ROUTE, name: 'api' } });
  const docs = item({ url: 'https://a.test/docs', path: '/docs' });
  expect(mainUrlOf([redirect, wildcard, api, docs, item({})])).toBe('https://a.test');
  expect(mainUrlOf([redirect, wildcard, api])).toBe('https://api.test');
  expect(mainUrlOf([redirect, wildcard])).toBeUndefined();
});
