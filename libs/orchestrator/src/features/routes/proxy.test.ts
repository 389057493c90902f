import { proxySettingsOf } from '@skep/model';
import { beforeEach, expect, test } from 'vitest';

import { TestStore } from '../../testing/test-store.ts';
import { certificateUsage } from '../certificates/demand.ts';
import { updateProxy, type ProxyPatch } from './proxy.ts';

let store: TestStore;
const update = (patch: ProxyPatch) => store.run((tx) => updateProxy(tx, patch)).proxy;

beforeEach(() => {
  store = new TestStore();
  const bundle = {
    hosts: ['*.shop.test'],
    chainPem: 'chain',
    keyPem: 'key',
    issuer: 'CA',
    notBeforeMs: 0,
    notAfterMs: 1,
  };
  store.run((tx) => tx.create('certificate', { id: 'shop', name: 'shop', source: 'uploaded', bundle }));
});

test('keeps the settings for load balancers, and stores none that has its default', () => {
  update({
    proxyProtocolFrom: ['10.0.5.1/24'],
    defaultCertificate: 'A.shop.test',
    maxHeaderBytes: 65_536,
    preferHttp2: true,
  });
  expect(update({ httpPort: 80 })).toMatchObject({
    proxyProtocolFrom: ['10.0.5.0/24'],
    defaultCertificate: 'a.shop.test',
    maxHeaderBytes: 65_536,
    preferHttp2: true,
  });
  expect([...certificateUsage(store.view, 0)]).toEqual([['shop', ['a.shop.test']]]);
  expect(
    update({ proxyProtocolFrom: [], defaultCertificate: null, maxHeaderBytes: null, preferHttp2: false }),
  ).toStrictEqual(proxySettingsOf({}));
});

test.each<[ProxyPatch, string]>([
  [{ proxyProtocolFrom: ['lb'] }, 'not an IP address'],
  [{ defaultCertificate: 'shop.test' }, 'no issued or uploaded certificate covers shop.test'],
  [{ maxHeaderBytes: 32 }, 'out of range'],
  [{ maxHeaderBytes: 131_073 }, 'out of range'],
])('rejects %j', (patch, message) => {
  expect(() => update(patch)).toThrow(message);
});
