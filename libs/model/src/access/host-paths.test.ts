import { expect, test } from 'vitest';

import type { Mount } from '../containers/container-spec.ts';
import type { ServiceSpec } from '../services/service.ts';
import { addedHostRequirements } from './host-permissions.ts';

const service = (mount: Mount, labels: Record<string, string> = {}, name = 'web'): ServiceSpec => ({
  name,
  labels,
  mode: { type: 'replicated', replicas: 1 },
  task: { container: { image: 'sample', mounts: [mount] } },
});
const bind = (source: string): Mount => ({ type: 'bind', source, target: '/data' });

test.each([
  '/srv/{{or .Service.Labels.dir "a"}}',
  '/srv/{{ .Service.Labels.dir | printf "%s" }}',
  '/srv/{{with .Service}}{{.Labels.dir}}{{end}}',
  '/srv/{{index .Service.Labels `dir`}}',
  '/srv/{{index .Service.Labels "\\x64ir"}}',
  '/srv/{{range .Service.Labels}}{{.}}{{end}}',
  '/srv/{{if eq .Task.Slot "2"}}{{$.Service.Labels.dir}}{{end}}',
  '/srv/{{.Node.Hostname}}/{{- .Service.Labels.dir -}}',
])('changing, adding or removing a label that %s reads needs host.paths', (source) => {
  const before = service(bind(source), { dir: 'a' });
  expect(addedHostRequirements(before, service(bind(source), { dir: 'a' }))).toEqual([]);
  for (const other of [service(bind(source), { dir: '../other' }), service(bind(source))]) {
    expect(addedHostRequirements(before, other)).toMatchObject([{ right: 'host.paths' }]);
    expect(addedHostRequirements(other, before)).toMatchObject([{ right: 'host.paths' }]);
  }
});

test('a label that a template does not read may change', () => {
  const mount = bind('/srv/{{.Node.Hostname}}/{{.Service.Labels.dir}}.{{.Task.Slot}}');
  expect(
    addedHostRequirements(service(mount, { dir: 'a' }), service(mount, { dir: 'a', team: 'b' })),
  ).toEqual([]);
});

test('renaming a service whose bind source is a template needs host.paths', () => {
  const mount = bind('/srv/{{.Service.Name}}');
  expect(addedHostRequirements(service(mount), service(mount, {}, 'other'))).toMatchObject([
    { what: 'mounts host path /srv/other' },
  ]);
});

test('a label value is not mistaken for a template', () => {
  const before = service(bind('/srv/{{.Service.Labels.dir}}'), { dir: '{{.Service.Name}}' });
  expect(addedHostRequirements(before, service(bind('/srv/{{.Service.Name}}')))).toHaveLength(1);
});

test('changing or dropping the subpath of a host volume needs host.paths', () => {
  const driver = { name: 'local', options: { type: 'none', o: 'bind', device: '/srv' } };
  const at = (subpath?: string): ServiceSpec =>
    service({ type: 'volume', source: 'v', target: '/v', volume: { driver, ...(subpath && { subpath }) } });
  expect([at('a'), at('b'), at()].map((after) => addedHostRequirements(at('a'), after).length)).toEqual([
    0, 1, 1,
  ]);
});

test('a template in the mount options of a volume needs host.paths', () => {
  const driver = { name: 'local', options: { type: 'tmpfs', o: '{{.Service.Labels.o}}', device: '/srv' } };
  const spec = service({ type: 'volume', source: 'v', target: '/v', volume: { driver } });
  expect(addedHostRequirements(undefined, spec)).toMatchObject([{ right: 'host.paths' }]);
});

test('any option of a volume plugin needs host.paths, and a grant covers only the same options', () => {
  const using = (options: Record<string, string>): ServiceSpec =>
    service({ type: 'volume', source: 'v', target: '/v', volume: { driver: { name: 'rclone', options } } });
  const granted = using({ type: 'nfs', path: '/srv' });
  expect(addedHostRequirements(undefined, using({}))).toEqual([]);
  expect(addedHostRequirements(undefined, granted)).toMatchObject([{ right: 'host.paths' }]);
  expect(addedHostRequirements(granted, using({ path: '/srv', type: 'nfs' }))).toEqual([]);
  expect(addedHostRequirements(granted, using({ type: 'nfs', path: '/etc' }))).toHaveLength(1);
});
