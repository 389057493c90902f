import { expect, test } from 'vitest';

import { ServiceSpec } from '@skep/model';

import { applyPatch, diffPatch } from '../changes/patch.ts';
import { fromSpec } from './form-from-spec.ts';
import { toSpec } from './form-to-spec.ts';
import { EMPTY_FORM, type ServiceForm } from './service-form.ts';
import { optionValues } from './spec-options.ts';

const FULL = ServiceSpec.parse({
  name: 'db',
  mode: { type: 'replicated', replicas: 2 },
  update: { parallelism: 0, delayNs: 1_500_000_000, maxFailurePerMille: 250 },
  endpoint: {
    mode: 'vip',
    ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' }],
  },
  task: {
    container: {
      image: 'db:1',
      init: false,
      openStdin: true,
      healthcheck: { test: ['CMD', 'pg_isready', '-q'], startPeriodNs: 60e9 },
      privileges: { noNewPrivileges: true, seccomp: { mode: 'unconfined' } },
      mounts: [
        {
          type: 'volume',
          source: 'data',
          target: '/data',
          readOnly: true,
          volume: {
            noCopy: true,
            driver: { name: 'local', options: { type: 'nfs', o: 'addr=10.0.0.5,rw' } },
          },
        },
        { type: 'bind', source: '/mnt', target: '/mnt', bind: { propagation: 'rslave', nonRecursive: true } },
        { type: 'tmpfs', target: '/tmp', tmpfs: { sizeBytes: 2 ** 26, mode: 0o1777 } },
      ],
    },
    networks: [{ target: 'back', aliases: ['db', 'sql'], ipv4Address: '10.0.1.9' }],
    resources: {
      limits: { memoryBytes: 2 ** 30, pids: 64 },
      reservations: { nanoCpus: 1e9, generic: [{ kind: 'gpu', value: 1 }] },
    },
    restart: { condition: 'on-failure', maxAttempts: 3 },
    placement: {
      constraints: ['node.role==worker'],
      preferences: [{ spread: 'node.labels.zone' }],
      platforms: [{ os: 'linux' }],
    },
  },
});

/** Applies a change in the form to `FULL`, as the edit page does. */
function edited(change: (form: ServiceForm) => Partial<ServiceForm>): ServiceSpec {
  const form = fromSpec(FULL, String);
  const patch = diffPatch(toSpec(form).spec, toSpec({ ...form, ...change(form) }).spec);
  return ServiceSpec.parse(applyPatch(FULL, patch));
}

test('a spec survives the conversion to a form and back', () => {
  expect(toSpec(fromSpec(FULL, String))).toEqual({ spec: FULL, errors: [] });
});

test.each(['replicated', 'job'] as const)('the examples of all options give a valid %s spec', (mode) => {
  const values = optionValues(({ example, choices }) => example ?? choices?.[0] ?? 'true');
  const { spec, errors } = toSpec({ ...EMPTY_FORM, ...values, image: 'web', mode });
  expect(errors).toEqual([]);
  expect(ServiceSpec.parse(spec)).toEqual(spec);
  expect(fromSpec(spec, String).other).toBe('');
  expect(toSpec(fromSpec(spec, String)).spec).toEqual(spec);
});

test('clearing a field keeps the other settings of the same object', () => {
  const { task } = edited(() => ({
    restart: 'any',
    constraints: '',
    memoryLimit: '',
    cpuReserved: '',
    healthCommand: '',
  }));
  expect(task.restart).toEqual({ maxAttempts: 3 });
  expect(task.placement).toEqual({
    preferences: [{ spread: 'node.labels.zone' }],
    platforms: [{ os: 'linux' }],
  });
  expect(task.resources).toEqual({
    limits: { pids: 64 },
    reservations: { generic: [{ kind: 'gpu', value: 1 }] },
  });
  expect(task.container.healthcheck).toEqual({ startPeriodNs: 60e9 });
});

test('clearing a field of a mount, port or network takes effect', () => {
  const { task, endpoint } = edited(({ mounts, ports, networks }) => ({
    mounts: mounts.map((mount) => ({
      ...mount,
      readOnly: false,
      driver: '',
      driverOptions: '',
      propagation: '',
      size: '',
      mode: '',
    })),
    networks: networks.map((network) => ({ ...network, aliases: ' ' })),
    ports: ports.map((port) => ({ ...port, published: '' })),
  }));
  expect(task.container.mounts).toEqual([
    { type: 'volume', source: 'data', target: '/data', volume: { noCopy: true } },
    { type: 'bind', source: '/mnt', target: '/mnt', bind: { nonRecursive: true } },
    { type: 'tmpfs', target: '/tmp' },
  ]);
  expect(task.networks).toEqual([{ target: 'back', ipv4Address: '10.0.1.9' }]);
  expect(endpoint?.ports).toEqual([{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' }]);
});

test('a mount with a new type loses the options of the old one', () => {
  const { task } = edited(({ mounts }) => ({ mounts: mounts.map((mount) => ({ ...mount, type: 'tmpfs' })) }));
  expect(task.container.mounts?.[1]).toEqual({ type: 'tmpfs', target: '/mnt' });
});

test('adding a network keeps the settings of the others, which the spec names by ID', () => {
  const form = fromSpec(FULL, (id) => `name-of-${id}`);
  const networks = [...form.networks, { name: 'front', aliases: 'www,web  app' }];
  const patch = diffPatch(toSpec(form).spec, toSpec({ ...form, networks }).spec);
  expect(ServiceSpec.parse(applyPatch(FULL, patch)).task.networks).toEqual([
    { target: 'name-of-back', aliases: ['db', 'sql'], ipv4Address: '10.0.1.9' },
    { target: 'front', aliases: ['www', 'web', 'app'] },
  ]);
});

test.each([
  [{ size: 'big' }, { code: 'bytes', detail: 'big' }],
  [{ mode: '789' }, { code: 'fileMode', detail: '789' }],
])('rejects the tmpfs option %o', (option, error) => {
  const mounts = [{ type: 'tmpfs', source: '', target: '/tmp', readOnly: false, ...option }] as const;
  expect(toSpec({ ...EMPTY_FORM, image: 'web', mounts }).errors).toEqual([{ field: 'mounts', ...error }]);
});
