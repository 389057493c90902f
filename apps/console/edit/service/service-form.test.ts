import { describe, expect, test } from 'vitest';

import { ServiceSpec } from '@skep/model';

import { fieldOfPath } from './field-paths.ts';
import { fromSpec } from './form-from-spec.ts';
import { toSpec } from './form-to-spec.ts';
import { EMPTY_FORM, nameFromImage, type ServiceForm } from './service-form.ts';
import { UPDATE_PRESETS } from './update-presets.ts';

const form = (part: Partial<ServiceForm>): ServiceForm => ({ ...EMPTY_FORM, image: 'nginx:alpine', ...part });

test.each([
  ['nginx', 'nginx'],
  ['nginx:alpine', 'nginx'],
  ['registry:5000/team/My App:1', 'My-App'],
  ['ghcr.io/x/y@sha256:abc', 'y'],
  ['', ''],
])('the name of %s is %s', (image, name) => {
  expect(nameFromImage(image)).toBe(name);
});

test('preserves peer discovery, secret variables, and the owner and mode of secret files', () => {
  const secrets = [
    { name: 'env:KEY', uid: '0', gid: '0', mode: 0o444 },
    { name: 'key', uid: '101', gid: '0', mode: 0o400 },
  ].map((file) => ({ secretId: 's', secretName: 'key', file }));
  const spec: ServiceSpec = {
    name: 'db',
    labels: { 'skep.peer-discovery': 'true' },
    task: { container: { image: 'db', secrets } },
    mode: { type: 'global' },
  };
  const opened = fromSpec(spec, (target) => target);
  expect(opened).toMatchObject({ peerDiscovery: true, labels: '' });
  expect(toSpec(opened).spec).toEqual(spec);
});

test('shows the label skep.at-most-once in its field, which a global service does not have', () => {
  const { spec } = toSpec(form({ atMostOnce: true }));
  expect(fromSpec(spec, String)).toMatchObject({ atMostOnce: true, labels: '' });
  expect(toSpec(form({ atMostOnce: true, mode: 'global' })).spec.labels ?? {}).toEqual({});
});

test('shows the label skep.rebalance in its field, and an unknown value as excluded', () => {
  const { spec } = toSpec(form({ rebalance: 'true' }));
  expect(spec.labels).toEqual({ 'skep.rebalance': 'true' });
  expect(fromSpec(spec, String)).toMatchObject({ rebalance: 'true', labels: '' });
  expect(fromSpec({ ...spec, labels: { 'skep.rebalance': 'no' } }, String).rebalance).toBe('false');
});

test('builds a minimal spec from an image alone', () => {
  const { spec, errors } = toSpec(form({}));
  expect(errors).toEqual([]);
  expect(spec).toEqual({
    name: 'nginx',
    task: { container: { image: 'nginx:alpine' } },
    mode: { type: 'replicated', replicas: 1 },
  });
});

test('builds a valid spec from a fully filled form', () => {
  const { spec, errors } = toSpec(
    form({
      name: 'shop',
      replicas: 3,
      ports: [
        { published: '8080', target: '80', protocol: 'tcp', mode: 'ingress' },
        { published: '', target: '53', protocol: 'udp', mode: 'host' },
        { published: '', target: '', protocol: 'tcp', mode: 'ingress' },
      ],
      env: [
        { name: ' A', value: '1' },
        { name: 'B', value: 'two words' },
        { name: '', value: '' },
        { name: 'C', value: 'x=y' },
      ],
      cpuReserved: '0,5',
      memoryReserved: '256M',
      memoryLimit: '1.5 GiB',
      networks: [{ name: 'front' }],
      mounts: [{ type: 'volume', source: 'data', target: '/data', readOnly: true }],
      secrets: [{ id: 's1', name: 'key', target: '' }],
      configs: [{ id: 'c1', name: 'conf', target: '/etc/conf' }],
      constraints: 'node.role == worker\nnode.labels.zone != east',
      healthCommand: 'wget -q localhost',
      healthInterval: '1m 30s',
      healthRetries: '4',
      command: '/bin/sh -c "echo \'hi\'"',
      args: '--a b',
      user: '1000',
      ...UPDATE_PRESETS.careful,
      restart: 'on-failure',
      labels: 'team=shop\nbare',
    }),
  );
  expect(errors).toEqual([]);
  expect(ServiceSpec.parse(spec)).toEqual(spec);
  expect(spec.task.container.env).toEqual(['A=1', 'B=two words', 'C=x=y']);
  expect(spec.task.container.command).toEqual(['/bin/sh', '-c', "echo 'hi'"]);
  expect(spec.task.container.healthcheck?.intervalNs).toBe(90e9);
  expect(spec.task.resources).toEqual({
    reservations: { nanoCpus: 5e8, memoryBytes: 256 * 1024 ** 2 },
    limits: { memoryBytes: 1.5 * 1024 ** 3 },
  });
  expect(spec.endpoint?.ports).toEqual([
    { protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' },
    { protocol: 'udp', targetPort: 53, publishMode: 'host' },
  ]);
});

describe('errors name the field', () => {
  test.each([
    [{ image: ' ' }, 'image', 'missing'],
    [{ cpuLimit: 'much' }, 'cpuLimit', 'cpus'],
    [{ memoryLimit: '12 parsecs' }, 'memoryLimit', 'bytes'],
    [{ healthCommand: 'x', healthInterval: 'soon' }, 'healthInterval', 'duration'],
    [{ healthCommand: 'x', healthRetries: '-1' }, 'healthRetries', 'number'],
    [{ updateRatio: '2' }, 'updateRatio', 'ratio'],
    [{ ulimits: 'nofile=many' }, 'ulimits', 'ulimitLine'],
    [{ sysctls: '=1' }, 'sysctls', 'pairLine'],
    [{ logOptions: 'max-size=1m' }, 'logDriver', 'missing'],
    [{ other: '{' }, 'other', 'json'],
    [{ other: '{"task":null}' }, 'other', 'ownField'],
    [{ other: '{"task":{"container":{"image":"x"}}}' }, 'other', 'ownField'],
    [
      {
        env: [
          { name: 'A', value: '1' },
          { name: 'A', value: '2' },
        ],
      },
      'env',
      'envTwice',
    ],
    [{ env: [{ name: 'a b', value: '' }] }, 'env', 'envName'],
    [{ labels: '=x' }, 'labels', 'labelLine'],
    [{ ports: [{ published: '70000', target: '80', protocol: 'tcp', mode: 'ingress' }] }, 'ports', 'port'],
    [{ mounts: [{ type: 'volume', source: 'a', target: 'rel', readOnly: false }] }, 'mounts', 'target'],
  ] as const)('%j', (part, field, code) => {
    expect(toSpec(form(part)).errors).toMatchObject([{ field, code }]);
  });
});

test.each([
  ['task.container.image', 'image'],
  ['spec.task.container.env[2]', 'env'],
  ['endpoint.ports[0].publishedPort', 'ports'],
  ['task.resources.limits.memoryBytes', 'memoryLimit'],
  ['task.resources.limits.nanoCpus', 'cpuLimit'],
  ['task.placement.constraints[0]', 'constraints'],
  ['task.container.healthcheck.timeoutNs', 'healthTimeout'],
  ['task.placement', 'constraints'],
  ['name', 'name'],
  ['elsewhere', undefined],
])('the path %s belongs to %s', (path, field) => {
  expect(fieldOfPath(path)).toBe(field);
});

test('a job has a schedule and no update policy, and other modes drop the schedule', () => {
  const job = form({ name: 'report', mode: 'job', schedule: '30 3 * * *', timeZone: 'Europe/Paris' });
  const { spec } = toSpec({ ...job, ...UPDATE_PRESETS.careful });
  expect(spec.mode.type).toBe('replicated-job');
  expect(spec.labels).toEqual({ 'skep.schedule': '30 3 * * *', 'skep.schedule.timezone': 'Europe/Paris' });
  expect(spec.update).toBeUndefined();
  expect(fromSpec(spec, String)).toEqual(job);
  expect(toSpec({ ...job, mode: 'global' }).spec.labels).toBeUndefined();
  expect(fieldOfPath('labels.skep.schedule.timezone')).toBe('timeZone');
});
