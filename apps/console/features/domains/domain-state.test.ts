import { expect, test } from 'vitest';

import type { DomainView } from '@skep/contract';

import { messages } from '../../i18n/en.ts';
import { addressesOf } from './addresses.ts';
import { certificateState, proxyState } from './domain-state.ts';

const ROUTE: DomainView['route'] = {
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

function item(part: Partial<DomainView>): DomainView {
  const address = { domain: 'a.test', host: 'a.test', path: '', url: 'https://a.test' };
  return {
    ...address,
    routeId: 's',
    route: ROUTE,
    targets: 1,
    problems: [],
    ...part,
  };
}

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

test('an application opens at its default route, and never at a redirect or a wildcard', () => {
  const ports = [5432, 80].map((port) => ({
    publishedPort: port,
    targetPort: port,
    protocol: 'tcp',
    publishMode: 'ingress',
  }));
  const hosts = { ingress: 'h1', task: undefined };
  const mainUrlOf = (domains: DomainView[], services: unknown[] = []) =>
    addressesOf(services as never[], domains, hosts)[0]?.url;
  const redirect = item({ url: 'https://www.a.test', redirectTo: 'https://a.test' });
  const wildcard = item({ url: undefined });
  const api = item({ url: 'https://api.test', route: { ...ROUTE, name: 'api' } });
  const docs = item({ url: 'https://a.test/docs', path: '/docs' });
  expect(mainUrlOf([redirect, wildcard, api, docs, item({})])).toBe('https://a.test');
  expect(mainUrlOf([redirect, wildcard, api])).toBe('https://api.test');
  expect(mainUrlOf([redirect, wildcard])).toBeUndefined();
  expect(mainUrlOf([api], [{ endpoint: { ports } }])).toBe('https://api.test');
  expect(mainUrlOf([wildcard], [{ endpoint: { ports } }])).toBe('http://h1:80');
  const owned = ['api', 'web'].map((id) => item({ url: `https://${id}.test`, service: { id, name: id } }));
  expect(
    mainUrlOf(
      owned,
      ['web', 'api'].map((id) => ({ id, spec: {} })),
    ),
  ).toBe('https://web.test');
});
