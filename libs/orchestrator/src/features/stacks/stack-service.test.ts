import { encodeCbor, sha256Hex } from '@skep/kernel';
import { FILE_DIGEST_LABEL, type ContainerSpec, type ServiceSpec } from '@skep/model';
import { describe, expect, test } from 'vitest';

import { specChange } from '../../core/tasks/spec-change.ts';
import { TestStore } from '../../testing/test-store.ts';
import { createService, scaleService } from '../services/service.ts';
import { deployService } from './stack-service.ts';

function aSpec(container: Partial<ContainerSpec> = {}, overrides: Partial<ServiceSpec> = {}): ServiceSpec {
  return {
    name: 'app',
    labels: {},
    task: { container: { image: 'app', ...container } },
    mode: { type: 'replicated', replicas: 1 },
    ...overrides,
  };
}

function deploy(store: TestStore, spec: ServiceSpec): string {
  const options = { image: 'app', isReset: false, mayRunOnce: true, replaced: new Set<string>(), env: store };
  return store.run((tx) => deployService(tx, spec, options)).op;
}

const stored = (store: TestStore): ServiceSpec => store.view.byName('service', 'app')!.spec;

type Order = <T>(items: T[]) => T[];
const both = (make: (order: Order) => ServiceSpec) =>
  [make((items) => items), make((items) => items.toReversed())] as const;

const file = (name: string) => ({ name, uid: '0', gid: '0', mode: 0o444 });
const port = (targetPort: number) => ({ protocol: 'tcp', targetPort, publishMode: 'host' }) as const;

describe('list order', () => {
  test.each<[string, (order: Order) => ServiceSpec]>([
    ['mounts', (o) => aSpec({ mounts: o(['/a', '/z']).map((target) => ({ type: 'tmpfs', target })) })],
    ['env', (o) => aSpec({ env: o(['A=1', 'B=2']) })],
    ['hosts', (o) => aSpec({ hosts: o(['10.0.0.1 a', '10.0.0.2 b c']) })],
    ['capabilities', (o) => aSpec({ capabilityAdd: o(['CAP_A', 'CAP_B']), groups: o(['1', '2']) })],
    ['ulimits', (o) => aSpec({ ulimits: o(['core', 'nofile']).map((name) => ({ name, soft: 1, hard: 1 })) })],
    [
      'secrets',
      (o) =>
        aSpec({ secrets: o(['a', 'b']).map((id) => ({ secretId: id, secretName: id, file: file(id) })) }),
    ],
    ['ports', (o) => aSpec({}, { endpoint: { ports: o([port(80), port(443)]) } })],
    [
      'networks',
      (o) =>
        aSpec(
          {},
          {
            task: {
              ...aSpec().task,
              networks: o([{ target: 'a', aliases: o(['x', 'y']) }, { target: 'b' }]),
            },
          },
        ),
    ],
    [
      'constraints',
      (o) => aSpec({}, { task: { ...aSpec().task, placement: { constraints: o(['a==1', 'b==2']) } } }),
    ],
  ])('is ignored in %s', (_list, make) => {
    expect(specChange(...both(make))).toBe('none');
  });

  test.each<[string, (order: Order) => ServiceSpec]>([
    ['two values of one variable', (o) => aSpec({ env: o(['A=1', 'A=2']) })],
    ['two addresses of one host', (o) => aSpec({ hosts: o(['10.0.0.1 a', '10.0.0.2 a']) })],
    ['arguments', (o) => aSpec({ args: o(['a', 'b']) })],
    ['DNS servers', (o) => aSpec({ dns: { nameservers: o(['10.0.0.1', '10.0.0.2']) } })],
    ['search domains', (o) => aSpec({ dns: { search: o(['a', 'b']) } })],
  ])('is significant in %s', (_list, make) => {
    expect(specChange(...both(make))).toBe('replace');
  });

  test('in a Compose file does not update the service or undo a scale', () => {
    const store = new TestStore();
    const [first, second] = both((o) => aSpec({ env: o(['A=1', 'B=2']) }));
    deploy(store, first);
    store.run((tx) => scaleService(tx, { service: 'app', replicas: 3 }));
    expect([deploy(store, second), stored(store).mode]).toEqual([
      'none',
      { type: 'replicated', replicas: 3 },
    ]);
  });
});

test('ignores the empty objects that Docker clients send back', () => {
  const task = { container: { image: 'app', dns: {} }, resources: { limits: {} }, placement: {} };
  expect(specChange(aSpec(), aSpec({}, { task, endpoint: { mode: 'vip' } }))).toBe('none');
});

describe('a service without a restart policy', () => {
  test('gets on-failure if it is new, and keeps it after an update', () => {
    const store = new TestStore();
    expect([aSpec(), aSpec(), aSpec({ args: ['b'] })].map((spec) => deploy(store, spec))).toEqual([
      'create',
      'none',
      'update',
    ]);
    expect(stored(store).task.restart).toEqual({ condition: 'on-failure' });
  });

  test('keeps its restart policy and scale if its digest is that of the spec as written', () => {
    const store = new TestStore();
    const spec = aSpec({ env: ['B=2', 'A=1'] });
    const labels = { [FILE_DIGEST_LABEL]: sha256Hex(encodeCbor(spec)).slice(0, 16) };
    store.run((tx) =>
      createService(tx, { ...spec, labels, mode: { type: 'replicated', replicas: 3 } }, store),
    );
    expect([deploy(store, spec), deploy(store, aSpec({ args: ['b'] }))]).toEqual(['none', 'update']);
    expect(stored(store).task.restart).toBeUndefined();
  });
});
