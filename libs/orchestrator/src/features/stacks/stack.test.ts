import type { WriteTx } from '@skep/store';
import { describe, expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createPayload } from '../payloads/payload.ts';
import {
  createService,
  restartService,
  rollbackService,
  scaleService,
  updateService,
} from '../services/service.ts';
import {
  STACK_LABEL,
  deployStack,
  deployStackBatch,
  removeStack,
  type DeployStackInput,
  type DeployStackResult,
} from './stack.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const file = { name: 'f', uid: '0', gid: '0', mode: 0o444 };

describe('stacks', () => {
  const labels = { [STACK_LABEL]: 'demo' };
  const stack = (image: string, services: string[]) => ({
    name: 'demo',
    networks: [{ name: 'demo_net', labels }],
    secrets: [{ spec: { name: 'demo_pw', labels }, data: bytes('x') }],
    configs: [],
    services: services.map((name) =>
      aSpec(name, {
        labels,
        task: {
          container: { image, secrets: [{ secretId: '', secretName: 'demo_pw', file }] },
          networks: [{ target: 'demo_net' }],
        },
      }),
    ),
    prune: true,
    source: 'text',
    deployedBy: 'ann',
  });

  test('creates, updates and prunes, each in one entry', () => {
    const store = new TestStore();
    const ops = (image: string, services: string[]) =>
      store
        .run((tx) => deployStack(tx, stack(image, services), store))
        .changes.map(({ op, name }) => `${op} ${name}`);
    expect(ops('a', ['demo_web', 'demo_db'])).toEqual([
      'create demo_net',
      'create demo_pw',
      'create demo_web',
      'create demo_db',
    ]);
    const { version } = store.view.byName('service', 'demo_web')!;
    expect(ops('a', ['demo_web'])).toEqual([
      'none demo_net',
      'none demo_pw',
      'none demo_web',
      'remove demo_db',
    ]);
    expect(store.view.byName('service', 'demo_web')!.version).toBe(version);
    expect(ops('b', ['demo_web'])).toContain('update demo_web');
    expect(store.view.byName('stack', 'demo')).toMatchObject({ revision: 3, source: 'text' });
    store.run((tx) => removeStack(tx, 'demo'));
    expect(store.view.byName('network', 'demo_net')).toBeUndefined();
    expect(store.errorOf((tx) => removeStack(tx, 'demo'))).toBe('not_found: Nothing found in stack: demo');
  });

  test('keeps its own network and secret when the file declares them as external', () => {
    const store = new TestStore();
    store.run((tx) => deployStack(tx, stack('a', ['demo_web']), store));
    const external = { ...stack('a', ['demo_web']), networks: [], secrets: [] };
    const { changes } = store.run((tx) => deployStack(tx, external, store));
    expect(changes.map(({ op, name }) => `${op} ${name}`)).toEqual(['none demo_web']);
  });

  test('redeploying the same file applies a new local build without undoing manual changes', () => {
    const store = new TestStore();
    const deploy = (digest: string): string | undefined => {
      const images = new Map([['demo_web', `app:latest@sha256:${digest}`]]);
      store.run((tx) => deployStack(tx, { ...stack('app', ['demo_web']), images }, store));
      return imageNow();
    };
    const imageNow = () => store.view.byName('service', 'demo_web')?.spec.task.container.image;
    expect(deploy('a')).toBe('app:latest@sha256:a');
    store.run((tx) => scaleService(tx, { service: 'demo_web', replicas: 5 }));
    expect(deploy('b')).toBe('app:latest@sha256:b');
    const { spec, version } = store.view.byName('service', 'demo_web')!;
    expect(spec.mode).toMatchObject({ replicas: 5 });
    deploy('b');
    expect(store.view.byName('service', 'demo_web')?.version).toBe(version);
    const container = { ...spec.task.container, image: 'other' };
    store.run((tx) =>
      updateService(tx, { service: 'demo_web', spec: { ...spec, task: { ...spec.task, container } } }),
    );
    expect(deploy('c')).toBe('other');
  });

  test('changes nothing if one object is rejected', () => {
    const store = new TestStore();
    store.run((tx) => createService(tx, aSpec('demo_db'), store));
    const before = store.store.digest();
    const changed = {
      ...stack('a', ['demo_web']),
      services: [aSpec('demo_web'), aSpec('demo_db', { mode: { type: 'global' } })],
    };
    expect(store.errorOf((tx) => deployStack(tx, changed, store))).toBe(
      'unimplemented: service mode change is not allowed (from replicated to global); run "swarm service rm demo_db", which keeps its named volumes, and deploy again',
    );
    expect(store.store.digest()).toBe(before);
  });

  const withSecret = (text: string, services = ['demo_web']) => ({
    ...stack('a', services),
    secrets: [{ spec: { name: 'demo_pw', labels }, data: bytes(text) }],
  });
  const secretOf = (store: TestStore, service = 'demo_web') => {
    const id = store.view.byName('service', service)?.spec.task.container.secrets?.[0]?.secretId ?? '';
    return store.view.get('secret', id);
  };

  test('creates a new secret version for new data, and keeps the old one while a rollback needs it', () => {
    const store = new TestStore();
    const ops = (text: string) =>
      store
        .run((tx) => deployStack(tx, withSecret(text), store))
        .changes.filter(({ op }) => op !== 'none')
        .map(({ op, name }) => `${op} ${name}`);
    ops('x');
    expect(ops('y')).toEqual(['replace demo_pw', 'update demo_web']);
    expect([secretOf(store)?.spec.name, secretOf(store)?.data]).toEqual(['demo_pw', bytes('y')]);
    expect(ops('y')).toEqual([]);
    const { previousSpec } = store.view.byName('service', 'demo_web')!;
    const previous = previousSpec?.task.container.secrets?.[0];
    expect(previous?.secretName).toBe('demo_pw');
    expect(store.view.get('secret', previous!.secretId)).toMatchObject({
      spec: { name: 'demo_pw.1' },
      data: bytes('x'),
    });
    // Docker clients send the previous spec back as they read it.
    store.run((tx) => updateService(tx, { service: 'demo_web', spec: previousSpec! }));
    expect(secretOf(store)?.data).toEqual(bytes('x'));
    expect(ops('z')).toEqual(['replace demo_pw', 'update demo_web', 'remove demo_pw.2']);
    expect(
      store.view
        .list('secret')
        .map(({ spec }) => spec.name)
        .sort(),
    ).toEqual(['demo_pw', 'demo_pw.1']);
    store.run((tx) => removeStack(tx, 'demo'));
    expect(store.view.list('secret')).toEqual([]);
  });

  describe('redeploying an unchanged file', () => {
    const deploy = (store: TestStore, overrides: Partial<DeployStackInput> = {}) =>
      store.run((tx) => deployStack(tx, { ...stack('a', ['demo_web']), ...overrides }, store));
    const opOf = ({ changes }: DeployStackResult) => changes.find(({ name }) => name === 'demo_web')?.op;
    const web = (store: TestStore) => store.view.byName('service', 'demo_web')!;
    const start = (): TestStore => {
      const store = new TestStore();
      deploy(store);
      return store;
    };

    test('preserves a later scale, restart, update or rollback', () => {
      const store = start();
      const changes: ((tx: WriteTx) => unknown)[] = [
        (tx) => scaleService(tx, { service: 'demo_web', replicas: 5 }),
        (tx) => restartService(tx, { service: 'demo_web' }),
        (tx) => {
          const { spec } = web(store);
          const container = { ...spec.task.container, image: 'other' };
          return updateService(tx, {
            service: 'demo_web',
            spec: { ...spec, task: { ...spec.task, container } },
          });
        },
        (tx) => rollbackService(tx, { service: 'demo_web' }),
      ];
      for (const change of changes) {
        store.run(change);
        const before = web(store);
        expect(opOf(deploy(store))).toBe('none');
        expect(web(store)).toEqual(before);
      }
      expect(web(store).spec.mode).toMatchObject({ replicas: 5 });
    });

    test('overrides manual changes only if the definition changed or a reset is requested', () => {
      const store = start();
      const scale = () => store.run((tx) => scaleService(tx, { service: 'demo_web', replicas: 5 }));
      scale();
      expect(opOf(deploy(store, stack('b', ['demo_web'])))).toBe('update');
      expect(web(store).spec.mode).toMatchObject({ replicas: 1 });
      scale();
      expect(opOf(deploy(store, { ...stack('b', ['demo_web']), isReset: true }))).toBe('update');
      expect(web(store).spec.mode).toMatchObject({ replicas: 1 });
    });

    test('preserves a manual rollback and retries after an automatic one', () => {
      const store = start();
      const previous = web(store).spec;
      deploy(store, stack('b', ['demo_web']));
      store.run((tx) => rollbackService(tx, { service: 'demo_web' }));
      expect(opOf(deploy(store, stack('b', ['demo_web'])))).toBe('none');
      expect(web(store).spec.task.container.image).toBe('a');
      // Simulate an automatic rollback.
      store.run((tx) => tx.update('service', { ...web(store), spec: previous }));
      expect(opOf(deploy(store, stack('b', ['demo_web'])))).toBe('update');
    });

    test('applies new secret data and preserves the scale', () => {
      const store = start();
      store.run((tx) => scaleService(tx, { service: 'demo_web', replicas: 5 }));
      expect(opOf(deploy(store, withSecret('y')))).toBe('update');
      expect(secretOf(store)?.data).toEqual(bytes('y'));
      expect(web(store).spec.mode).toMatchObject({ replicas: 5 });
    });

    test('restarts a paused update', () => {
      const store = start();
      store.run((tx) => scaleService(tx, { service: 'demo_web', replicas: 5 }));
      const updateStatus = { state: 'paused', startedAtMs: 1, message: '' } as const;
      store.run((tx) => tx.update('service', { ...web(store), updateStatus }));
      expect(opOf(deploy(store))).toBe('update');
      expect(web(store)).toMatchObject({
        updateStatus: { state: 'updating' },
        spec: { mode: { replicas: 5 } },
      });
    });

    test('stamps a matching service, and overrides one that another client redeployed', () => {
      const store = start();
      const { version, previousSpec } = web(store);
      const asDocker = (replicas: number) =>
        aSpec('demo_web', {
          ...stack('a', ['demo_web']).services[0],
          mode: { type: 'replicated', replicas },
        });
      store.run((tx) => tx.update('service', { ...web(store), spec: { ...web(store).spec, labels } }));
      expect(opOf(deploy(store))).toBe('none');
      expect(web(store)).toMatchObject({ version: version + 2 });
      expect(web(store).previousSpec).toBe(previousSpec);
      store.run((tx) => scaleService(tx, { service: 'demo_web', replicas: 5 }));
      expect(opOf(deploy(store))).toBe('none');
      store.run((tx) => updateService(tx, { service: 'demo_web', spec: asDocker(3) }));
      expect(opOf(deploy(store))).toBe('update');
      expect(web(store).spec.mode).toMatchObject({ replicas: 1 });
    });
  });

  test('rejects new data for a secret that the stack does not own', () => {
    const store = new TestStore();
    store.run((tx) => createPayload(tx, 'secret', { spec: { name: 'demo_pw' }, data: bytes('x') }, store));
    expect(store.errorOf((tx) => deployStack(tx, withSecret('y'), store))).toBe(
      'invalid_argument: secret demo_pw already exists with different data and does not belong to this stack; use another name',
    );
  });

  test('keeps a secret that is deployed without data, and requires that it exists', () => {
    const store = new TestStore();
    const withoutData = { ...stack('a', []), secrets: [{ spec: { name: 'demo_pw', labels } }] };
    expect(store.errorOf((tx) => deployStack(tx, withoutData, store))).toBe(
      'not_found: secret demo_pw is marked as unchanged but does not exist; provide its data',
    );
    store.run((tx) => deployStack(tx, stack('a', []), store));
    const { changes } = store.run((tx) => deployStack(tx, withoutData, store));
    expect(changes.find(({ kind }) => kind === 'secret')?.op).toBe('none');
    expect(store.view.byName('secret', 'demo_pw')?.data).toEqual(bytes('x'));
  });

  test('a plan does not reveal whether a guess matches a secret', () => {
    const store = new TestStore();
    store.run((tx) => deployStack(tx, stack('a', []), store));
    const plans = ['x', 'y', ''].map((guess) => {
      const secrets = [{ spec: { name: 'demo_pw', labels }, data: bytes(guess) }];
      return store.run((tx) => deployStack(tx, { ...stack('a', []), secrets, isBlind: true }, store)).changes;
    });
    expect([plans[1], plans[2]]).toEqual([plans[0], plans[0]]);
  });

  test('a batch respects its limit, and the final deploy has no changes left', () => {
    const store = new TestStore();
    const input = stack('a', ['demo_a', 'demo_b', 'demo_c', 'demo_d', 'demo_e']);
    const batch = () => store.run((tx) => deployStackBatch(tx, { ...input, limit: 4 }, store));
    expect(batch()).toHaveLength(4);
    expect(batch().at(-1)).toMatchObject({ op: 'create', name: 'demo_e' });
    const { changes } = store.run((tx) => deployStack(tx, input, store));
    expect(changes.filter(({ op }) => op !== 'none')).toEqual([]);
  });
});
