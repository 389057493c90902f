import { expect, test } from 'vitest';

import type { ContainerSpec, Task } from '@skep/model';
import type { WirePayload } from '@skep/wire';

import { injectedFilesOf } from './task-files.ts';

const node = { id: 'n1', hostname: 'host1', os: 'linux', architecture: 'x86_64' };
const target = (name: string) => ({ name, uid: '0', gid: '0', mode: 0o444 });
const text = (content: string) => new TextEncoder().encode(content);

const container: ContainerSpec = {
  image: 'app',
  env: ['LEVEL=info', 'HOST={{.Node.Hostname}}'],
  secrets: [{ secretId: 's', secretName: 'shop_pw', file: target('db_password') }],
  configs: [
    { configId: 'a', configName: 'shop_app', file: target('/app.ini') },
    { configId: 'b', configName: 'shop_plain', file: target('/plain') },
  ],
};
const task: Task = {
  id: 't1',
  version: 1,
  createdAtMs: 0,
  updatedAtMs: 0,
  serviceId: 's1',
  serviceName: 'web',
  slot: 3,
  nodeId: 'n1',
  spec: { container },
  specVersion: 1,
  desiredState: 'running',
  networks: [],
  status: { state: 'assigned', atMs: 0, message: '' },
  labels: { 'a.b': 'c' },
};

function appIni(template: string | Uint8Array<ArrayBuffer>): string {
  const data = typeof template === 'string' ? text(template) : template;
  const app: WirePayload = { id: 'a', name: 'shop_app', data, templating: 'golang' };
  const files = injectedFilesOf(task, node, {
    secrets: new Map([['s', { id: 's', name: 'shop_pw', data: text('pw {{.Task.Slot}}') }]]),
    configs: new Map([
      ['a', app],
      ['b', { id: 'b', name: 'shop_plain', data: text('{{.Task.Slot}}') }],
    ]),
  });
  expect(files.map(({ kind }) => kind)).toEqual(['secret', 'config', 'config']);
  expect(new TextDecoder().decode(files[2]?.content)).toBe('{{.Task.Slot}}');
  return new TextDecoder().decode(files[1]?.content);
}

test.each([
  [
    '{{.Service.Name}} {{.Task.Slot}} on {{.Node.Hostname}} ({{.Node.Platform.OS}})',
    'web 3 on host1 (linux)',
  ],
  ['{{env "LEVEL"}} {{env "HOST"}} [{{env "NONE"}}]', 'info host1 []'],
  ['{{secret "db_password"}} {{config "/plain"}}', 'pw {{.Task.Slot}} {{.Task.Slot}}'],
  ['{{index .Service.Labels "a.b"}}[{{index .Service.Labels "none"}}]', 'c[]'],
  ['{{range $i, $x := .Service.Labels}}{{$i}}={{$x}}{{end}} {{join "-" "a" "b"}}', 'a.b=c a-b'],
  ['{{if eq .Task.Slot "3"}}third{{else}}other{{end}} é', 'third é'],
])('expands the template %j', (template, expected) => {
  expect(appIni(template)).toBe(expected);
});

test.each([
  ['\n{{secret "none"}}', 'config shop_app: the service has no secret with the target "none"'],
  ['\n{{.Task.Nmae}}', 'config shop_app, line 2: unknown field .Nmae; available fields: .ID, .Name, .Slot'],
  [new Uint8Array([0x7b, 0xff]), 'config shop_app is not valid UTF-8'],
])('rejects an invalid template with the reason', (template, reason) => {
  expect(() => appIni(template)).toThrow(reason);
});

function variableFrom(content: string, templating?: 'golang') {
  const secrets = [{ secretId: 's', secretName: 'pw', file: target('env:PW') }];
  const payload = { id: 's', name: 'pw', data: text(content), ...(templating && { templating }) };
  const payloads = { secrets: new Map([['s', payload]]), configs: new Map() };
  return injectedFilesOf({ ...task, spec: { container: { image: 'app', secrets } } }, node, payloads);
}

test.each([
  ['a b \n', 'a b '],
  ['a\r\n', 'a'],
  ['a\nb\n\n', 'a\nb\n'],
  ['\n', ''],
])('the secret %j becomes the variable %j', (content, value) => {
  expect(variableFrom(content)).toEqual([{ kind: 'variable', target: 'PW', content: text(value) }]);
});

test('a variable is checked after its template is rendered', () => {
  expect(variableFrom('pw{{.Task.Slot}}', 'golang')[0]?.content).toEqual(text('pw3'));
  expect(() => variableFrom('pw\0{{.Task.Slot}}', 'golang')).toThrow('it contains a NUL byte');
});
