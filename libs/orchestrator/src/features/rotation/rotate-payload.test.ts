import type { ServiceSpec } from '@skep/model';
import { beforeEach, expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createPayload, removePayload } from '../payloads/payload.ts';
import { createService, rollbackService } from '../services/service.ts';
import { rotatePayload, servicesOnOldVersions } from './rotate-payload.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const file = { name: 'f', uid: '0', gid: '0', mode: 0o444 };

function withSecret(name: string): ServiceSpec {
  const secrets = [{ secretId: '', secretName: 'pw', file }];
  return aSpec(name, { task: { container: { image: 'sample', secrets } } });
}

let store: TestStore;

beforeEach(() => {
  store = new TestStore();
  store.run((tx) =>
    createPayload(tx, 'secret', { spec: { name: 'pw', labels: { a: 'b' } }, data: bytes('1') }, store),
  );
  ['web', 'api'].forEach((name) => store.run((tx) => createService(tx, withSecret(name), store)));
  store.run((tx) => createService(tx, aSpec('other'), store));
});

const valueOf = (service: string): string => {
  const [used] = store.view.byName('service', service)?.spec.task.container.secrets ?? [];
  return Buffer.from(store.view.get('secret', used?.secretId ?? '')?.data ?? []).toString();
};

const rotate = (value: string | undefined, ...services: string[]) =>
  store.run((tx) =>
    rotatePayload(
      tx,
      'secret',
      { ref: 'pw', services, ...(value === undefined ? {} : { data: bytes(value) }) },
      store,
    ),
  );

test('creates a new version under the same name and updates only the listed services', () => {
  const { payload, services } = rotate('2', 'web');
  expect(payload.spec).toEqual({ name: 'pw', labels: { a: 'b' } });
  expect(services.map(({ after }) => [after.spec.name, after.updateStatus?.state])).toEqual([
    ['web', 'updating'],
  ]);
  expect([valueOf('web'), valueOf('api')]).toEqual(['2', '1']);
  expect(store.view.byName('secret', 'pw.1')?.spec.labels).toEqual({ a: 'b', 'skep.former': 'pw' });
});

test('updates the remaining services later, after which old versions can be removed', () => {
  rotate('2', 'web');
  const { payload } = rotate('3', 'web');
  expect(servicesOnOldVersions(store.view, 'secret', payload).map(({ spec }) => spec.name)).toEqual(['api']);
  expect(store.errorOf((tx) => removePayload(tx, 'secret', 'pw.1'))).toMatch(
    /in use by the following service: api/,
  );
  rotate(undefined, 'api');
  expect([valueOf('web'), valueOf('api')]).toEqual(['3', '3']);
  store.run((tx) => removePayload(tx, 'secret', 'pw.1'));
});

test('a service rollback restores the previous version', () => {
  rotate('2', 'web');
  store.run((tx) => rollbackService(tx, { service: 'web' }));
  expect(valueOf('web')).toBe('1');
});

test('rotates configs too', () => {
  store.run((tx) => createPayload(tx, 'config', { spec: { name: 'conf' }, data: bytes('a') }, store));
  const input = { ref: 'conf', data: bytes('b'), services: [] };
  store.run((tx) => rotatePayload(tx, 'config', input, store));
  expect(store.view.byName('config', 'conf')?.data).toEqual(bytes('b'));
  expect(store.view.byName('config', 'conf.1')?.data).toEqual(bytes('a'));
});

test.each<[string, { ref: string; data?: Uint8Array; services: string[] }, string]>([
  [
    'an unchanged value',
    { ref: 'pw', data: bytes('2'), services: [] },
    'failed_precondition: secret pw already has this value',
  ],
  [
    'a previous version',
    { ref: 'pw.1', data: bytes('4'), services: [] },
    'invalid_argument: secret pw.1 is a previous version of pw; rotate pw instead',
  ],
  [
    'a service that does not use the secret',
    { ref: 'pw', services: ['other'] },
    'invalid_argument: service other does not use secret pw',
  ],
])('rejects %s', (_name, input, error) => {
  rotate('2');
  expect(store.errorOf((tx) => rotatePayload(tx, 'secret', input, store))).toBe(error);
});
