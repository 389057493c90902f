import type { ContainerSpec, Service, ServiceSpec } from '@skep/model';
import { beforeEach, expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { rotatePayload } from '../rotation/rotate-payload.ts';
import { createService } from '../services/service.ts';
import { createPayload } from './payload.ts';

let store: TestStore;
beforeEach(() => {
  store = new TestStore();
});

const bytes = (text: string): Uint8Array => Uint8Array.from(text, (letter) => letter.charCodeAt(0));
const file = (name: string) => ({ name, uid: '0', gid: '0', mode: 0o444 });

function specWith(value: string, targets: readonly string[], more: Partial<ContainerSpec> = {}): ServiceSpec {
  store.run((tx) => createPayload(tx, 'secret', { spec: { name: 'pw' }, data: bytes(value) }, store));
  const secrets = targets.map((target) => ({ secretId: '', secretName: 'pw', file: file(target) }));
  return aSpec('web', { task: { container: { image: 'app', secrets, ...more } } });
}
const create = (spec: ServiceSpec): Service => store.run((tx) => createService(tx, spec, store));

test.each<[string, string, string[], string[]?]>([
  ['contains a NUL byte', 'hidden\0', ['env:PW']],
  ['is not valid UTF-8', 'hidden\xff', ['env:PW']],
  ['limit of 131068 bytes', 'x'.repeat(131_069), ['env:PW']],
  ['exceed 1 MiB', 'x'.repeat(131_000), Array.from({ length: 9 }, (_, at) => `env:V${String(at)}`)],
  ['"A=B" is not a valid variable name', 'hidden', ['env:A=B']],
  ['"" is not a valid variable name', 'hidden', ['env:']],
  ['conflicting target', 'hidden', ['env:PW', 'env:PW']],
  ['set both in the environment and by secret pw', 'hidden', ['env:PW'], ['PW=1']],
])('rejects a variable: %s', (message, value, targets, env = []) => {
  const spec = specWith(value, targets, { env });
  const error = store.errorOf((tx) => createService(tx, spec, store));
  expect(error).toContain(message);
  expect(error).not.toContain('hidden');
});

test('accepts the largest value', () => {
  const service = create(specWith(`${'x'.repeat(131_068)}\r\n`, ['env:PW', 'pw'], { env: ['PWD=/'] }));
  expect(service.spec.task.container.secrets).toHaveLength(2);
});

test('a file may have any content, also under a name that starts with env:', () => {
  const service = create(specWith('\0\xff', ['/run/secrets/env:PW']));
  expect(service.spec.task.container.secrets).toHaveLength(1);
});

test('rejects a config as a variable', () => {
  store.run((tx) => createPayload(tx, 'config', { spec: { name: 'site' }, data: bytes('x') }, store));
  const configs = [{ configId: '', configName: 'site', file: file('env:SITE') }];
  expect(() => create(specWith('x', [], { configs }))).toThrow(
    'config site cannot be an environment variable',
  );
});

test('a rotation stores no value that a service could not take', () => {
  create(specWith('one', ['env:PW']));
  const rotate = (value: string) =>
    store.run((tx) => rotatePayload(tx, 'secret', { ref: 'pw', data: bytes(value), services: [] }, store));
  expect(() => rotate('t\0wo')).toThrow('service web: secret pw cannot be the variable PW');
  expect(store.view.list('secret')).toHaveLength(1);
  rotate('two');
  expect(store.view.list('secret')).toHaveLength(2);
});
