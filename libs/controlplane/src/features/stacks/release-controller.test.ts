import { imageDigestOf } from '@skep/orchestrator';
import { removePayload } from '@skep/orchestrator/features/payloads/payload';
import {
  restartService,
  rollbackService,
  updateService,
  removeService,
} from '@skep/orchestrator/features/services/service';
import { startStack, stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import { countReads } from '@skep/store/testing';
import { describe, expect, test } from 'vitest';

import { neededImages } from '../../cluster/images/needed-images.ts';
import { StackCluster, deployed } from './testing/stack-cluster.ts';

const JOB = { deploy: { mode: 'replicated-job', restart_policy: { condition: 'none' } } };
const KINDS = {
  job: JOB,
  'global job': { deploy: { ...JOB.deploy, mode: 'global-job' } },
  'one-shot service': { restart: 'no' },
};
const AFTER_MIGRATION = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };
const AUTOMATIC = { 'x-skep': { failure_action: 'rollback' } };

const app = (migrate: string, web: string, kind: object = JOB) => ({
  services: { migrate: { image: migrate, ...kind }, web: { image: web, ...AFTER_MIGRATION } },
});

describe.each(Object.entries(KINDS))('a migration that is a %s', (_title, kind) => {
  const v1 = app('once:1', 'web:1', kind);

  test.each([
    ['fails', 'crash:2', 'web:2'],
    ['hangs', 'hang:2', 'web:2'],
    ['succeeds', 'once:2', 'crash:2'],
  ])('and %s does not run in a rollback, and runs again with its release', async (_outcome, migrate, web) => {
    const cluster = await deployed(v1, app(migrate, web, kind));
    await cluster.request({ rollback: true });
    expect([cluster.result(), cluster.serving()]).toEqual(['live', ['web:1']]);
    await cluster.deploy(v1);
    await cluster.change((tx) => stopStack(tx, 'shop', 'ada'));
    await cluster.change((tx) => startStack(tx, 'shop'));
    expect(cluster.serving()).toEqual(['web:1']);
    expect(cluster.started('migrate')).toEqual(['once:1', migrate]);

    await cluster.deploy(app(migrate, web, kind));
    expect(cluster.started('migrate')).toEqual(['once:1', migrate, migrate]);
  });

  test('keeps blocking its release after a rollback of the migration alone', async () => {
    const v2 = app('crash:2', 'web:2', kind);
    const cluster = await deployed(v1, v2, app('crash:3', 'web:2', kind));
    await cluster.change((tx) => rollbackService(tx, { service: 'shop_migrate' }));
    expect(cluster.service('migrate').spec.task.container.image).toBe('once:1');
    expect(cluster.serving()).toEqual(['web:1']);
    cluster.images.set('crash:2', { endsAs: 'complete', runsMs: 100 });
    await cluster.deploy(v2);
    expect(cluster.started('migrate')).toEqual(['once:1', 'crash:2', 'crash:3', 'crash:2']);
    expect(cluster.serving()).toEqual(['web:2']);
  });

  test('runs again when the failed file or revision is deployed, or on request', async () => {
    const v2 = app('crash:2', 'web:2', kind);
    const cluster = await deployed(v1, v2, v2);
    await cluster.request({ rollback: true });
    await cluster.change((tx) => restartService(tx, { service: 'shop_migrate' }));
    await cluster.request({ revision: 2 });
    expect(cluster.started('migrate')).toEqual(['once:1', 'crash:2', 'crash:2', 'once:1', 'crash:2']);
    expect(cluster.serving()).toEqual(['web:1']);
  });
});

describe('a rollback', () => {
  const withSecret = (image: string, content: string) => ({
    services: { web: { image }, api: { image: 'api', secrets: ['pw'] } },
    secrets: { pw: { content } },
  });

  test('restores the good revision with its secret and digest after many failed ones', async () => {
    const cluster = await deployed(withSecret('web:1', 'good'));
    const digest = cluster.reportDigest('api', 'a');
    for (let release = 2; release < 15; release += 1) {
      await cluster.deploy(withSecret('crash:2', `bad ${String(release)}`));
      cluster.reportDigest('api', 'b');
    }
    expect(neededImages(cluster.store.view(), () => '').digests).toContain(digest);
    expect(() => cluster.run((tx) => removePayload(tx, 'secret', 'shop_pw.1'))).toThrow('of stack shop');
    await cluster.request({ rollback: true });
    expect([cluster.result(), cluster.serving()]).toEqual(['live', ['api', 'web:1']]);
    expect(new TextDecoder().decode(cluster.store.view().byName('secret', 'shop_pw')?.data)).toBe('good');
    expect(imageDigestOf(cluster.service('api'))).toBe(digest);
  });

  test('holds no secret once "docker stack rm" has removed the services', async () => {
    const cluster = await deployed(withSecret('web:1', 'good'), withSecret('crash:2', 'good'));
    cluster.run((tx) => tx.list('service').forEach(({ id }) => removeService(tx, id)));
    cluster.run((tx) => removePayload(tx, 'secret', 'shop_pw'));
    expect(cluster.store.view().list('secret')).toEqual([]);
  });

  test('skips revisions that changed nothing, and a second one needs a revision', async () => {
    const v2 = app('once:2', 'web:2');
    const cluster = await deployed(app('once:1', 'web:1'), v2, v2, v2);
    await cluster.request({ rollback: true });
    expect(cluster.serving()).toEqual(['web:1']);
    await expect(cluster.request({ rollback: true })).rejects.toThrow('shop was already rolled back');
    await cluster.request({ revision: 4 });
    expect(cluster.serving()).toEqual(['web:2']);
    expect(cluster.started('migrate')).toEqual(['once:1', 'once:2']);
  });

  test('recreates removed services, and starts only those that keep running', async () => {
    const services = {
      ...app('once:1', 'web:1').services,
      seed: { image: 'once:2' },
      worker: { image: 'worker' },
    };
    const cluster = await deployed({ services }, { services: { other: { image: 'other' } } });
    await cluster.request({ rollback: true });
    expect([cluster.result(), cluster.serving()]).toEqual(['live', ['web:1', 'worker']]);
    await cluster.change((tx) => stopStack(tx, 'shop', 'ada'));
    await cluster.change((tx) => startStack(tx, 'shop'));
    expect(
      cluster
        .started('')
        .filter((image) => image.startsWith('once'))
        .sort(),
    ).toEqual(['once:1', 'once:2']);
  });

  test.each([
    ['fails', 'web', 'crash:2', 'web:2'],
    ['succeeds', 'web', 'once:2', 'web:2'],
    ['belongs to a renamed service', 'site', 'once:2', 'web:2'],
  ])('runs no pre_start step, after one that %s', async (_title, name, step, image) => {
    const v1 = {
      services: { web: { image: 'web:1', pre_start: [{ image: 'once:1', command: 'migrate' }] } },
    };
    const v2 = { services: { [name]: { image, pre_start: [{ image: step, command: 'migrate' }] } } };
    const cluster = await deployed(v1, v2);
    await cluster.request({ rollback: true });
    await cluster.deploy(v1);
    await cluster.change((tx) => stopStack(tx, 'shop', 'ada'));
    await cluster.change((tx) => startStack(tx, 'shop'));
    expect([cluster.result(), cluster.serving()]).toEqual(['live', ['web:1']]);
    await cluster.deploy(v2);
    expect(cluster.started('').filter((each) => !each.startsWith('web'))).toEqual(['once:1', step, step]);
  });

  test('returns to a revision that an earlier version deployed', async () => {
    const cluster = await deployed(app('once:1', 'web:1'));
    cluster.run((tx) => {
      tx.patch('stack', cluster.stack().id, {
        releases: { good: [], history: [{ revision: 1, state: 'good', specVersion: 0 }] },
      });
      tx.list('deployment').forEach(({ id }) => tx.remove('deployment', id));
    });
    await cluster.deploy(app('crash:2', 'web:2'));
    await cluster.deploy(app('crash:3', 'web:3'));
    await cluster.request({ rollback: true });
    expect(cluster.stack().message).toBe('rollback to revision 1');
  });

  test('is rejected if no revision served', async () => {
    const cluster = await deployed(app('crash:1', 'web:1'), { ...app('crash:2', 'web:2'), ...AUTOMATIC });
    expect(cluster.stack().revision).toBe(2);
    await expect(cluster.request({ rollback: true })).rejects.toThrow('no previous revision that served');
  });
});

describe('an automatic rollback', () => {
  const release = (migrate: string, web: string, api: string) => ({
    ...AUTOMATIC,
    services: { ...app(migrate, web).services, api: { image: api } },
  });
  const v1 = release('once:1', 'web:1', 'api:1');

  test.each([
    ['migration', 'crash:2', 'web:2'],
    ['service', 'once:2', 'crash:2'],
  ])('restores all services when a %s fails', async (_title, migrate, web) => {
    const cluster = await deployed(v1, release(migrate, web, 'api:2'));
    expect(cluster.stack()).toMatchObject({ revision: 3, deployedBy: 'system', failureAction: 'rollback' });
    expect([cluster.result(2), cluster.result()]).toEqual(['rolledBack', 'live']);
    expect(cluster.serving()).toEqual(['api:1', 'web:1']);
    expect(cluster.started('migrate')).toEqual(['once:1', migrate]);
  });

  test('is not repeated if it fails too', async () => {
    const published = (name: string, image: string) => ({
      ...AUTOMATIC,
      services: { [name]: { image, ports: ['8080:80'] } },
    });
    const cluster = await deployed(published('a', 'web:1'));
    cluster.images.set('web:1', { endsAs: 'rejected' });
    await cluster.deploy(published('b', 'crash:2'));
    expect([cluster.stack().revision, cluster.result()]).toEqual([3, 'failed']);
  });

  test('keeps the commit that Git sync compares at each poll', async () => {
    const cluster = await deployed(v1);
    const owner = { kind: 'local', actor: 'local:root', name: 'root' } as const;
    const commit = { id: 'bad', subject: '' };
    const git = {
      address: 'repo',
      paths: ['c.yaml'],
      owner,
      setAtMs: 0,
      commit,
      deployedAtMs: 0,
      revision: 2,
    };
    cluster.run((tx) => tx.patch('stack', cluster.stack().id, { git }));
    await cluster.deploy(release('crash:2', 'web:2', 'api:2'));
    expect(cluster.stack()).toMatchObject({ revision: 3, git });
  });

  test('does not undo a later deploy', async () => {
    const cluster = await deployed(v1, release('once:2', 'web:2', 'api:2'));
    await expect(cluster.request({ rollback: true, replaces: 1 })).rejects.toThrow('no longer at revision 1');
  });

  test('reports why it was rejected', async () => {
    const published = { services: { old: { image: 'old', ports: ['8080:80'] } } };
    const cluster = await deployed(published);
    await cluster.change((tx) => tx.patch('service', cluster.service('old').id, { pendingDelete: true }));
    await cluster.request({ source: JSON.stringify(published) }, 'other');
    await cluster.deploy(release('crash:2', 'web:2', 'api:2'));
    expect(cluster.stack().releases.rollbackError).toContain("port '8080' is already in use");
  });

  test('of a one-shot service alone does not run its old revision', async () => {
    const kind = { restart: 'no', deploy: { update_config: { failure_action: 'rollback' } } };
    const cluster = await deployed(app('once:1', 'web:1', kind), app('crash:2', 'web:2', kind));
    expect(cluster.service('migrate').spec.task.container.image).toBe('once:1');
    expect([cluster.started('migrate'), cluster.serving()]).toEqual([['once:1', 'crash:2'], ['web:1']]);
  });

  test('has a validated setting', async () => {
    await expect(deployed({ ...v1, 'x-skep': { failure_action: 'revert' } })).rejects.toThrow(
      /line 1.*rollback/,
    );
  });
});

describe('a renamed service', () => {
  const named = (name: string, image: string, more: object = {}) => ({
    services: { [name]: { image, networks: [name], ...more } },
    networks: { [name]: {} },
    volumes: { data: {} },
  });
  const reserving = (memory: string) => ({ deploy: { resources: { reservations: { memory } } } });

  test.each([{}, { deploy: { labels: { 'skep.domain': 'shop.test' } } }])(
    'runs until a release is live (%j)',
    async (more) => {
      const failing = named('b', 'reject:2', more);
      const cluster = await deployed(named('a', 'web:1', more), failing, failing);
      expect(cluster.serving()).toEqual(['web:1']);
      await cluster.request({ rollback: true });
      expect([cluster.started('a'), cluster.serving()]).toEqual([['web:1'], ['web:1']]);
      await cluster.deploy(named('b', 'web:2', more));
      expect(
        cluster.store
          .view()
          .list('service')
          .map(({ spec }) => spec.name),
      ).toEqual(['shop_b']);
    },
  );

  test.each([
    ['port', { ports: ['8080:80'] }],
    ['volume', { volumes: ['data:/data'] }],
    ['capacity', reserving('6G')],
  ])('is removed at once if its successor needs its %s', async (_title, more) => {
    const cluster = await deployed(named('a', 'web:1', more));
    const { plan } = await cluster.deploy(named('b', 'web:2', more));
    expect(plan.warnings.map(({ code }) => code)).toContain('early_removal');
    expect([cluster.result(), cluster.serving()]).toEqual(['live', ['web:2']]);
  });

  test('gets its domain back at the start of a rollback', async () => {
    const routed = { deploy: { labels: { 'skep.domain': 'shop.test' } } };
    const services = { b: { image: 'web:2', ...routed }, worker: { image: 'reject:2' } };
    const cluster = await deployed(named('a', 'web:1', routed), { services });
    expect(cluster.service('a').handover?.ceded).toEqual(['shop.test']);
    const { stack } = await cluster.request({ rollback: true });
    expect([stack.releases.deferredIds, cluster.serving()]).toEqual([undefined, ['web:1']]);
  });

  test('is removed at once without the start-first setting, or if nothing else changes', async () => {
    const b = { image: 'web:1' };
    const cluster = await deployed({ services: { a: b, b } });
    const { stack } = await cluster.deploy({ services: { b } });
    expect(stack.releases.deferredIds).toBeUndefined();
    cluster.run((tx) => tx.patch('cluster', 'cluster', { startFirst: undefined }));
    await cluster.deploy(named('c', 'reject:2'));
    expect(cluster.serving()).toEqual([]);
  });

  test('keeps its capacity if its successor does not fit anyway', async () => {
    const cluster = await deployed(
      named('a', 'web:1', reserving('6G')),
      named('b', 'web:2', reserving('600G')),
    );
    expect(cluster.serving()).toEqual(['web:1']);
  });
});

test.each([
  ['succeeds', 'web:2', []],
  ['is rolled back', 'crash:2', [{ spec: { name: 'shop_pw.1' } }]],
])(
  'a secret that is removed during an update that %s lasts as long as it is needed',
  async (_title, image, left) => {
    const web = {
      image: 'web:1',
      secrets: ['pw'],
      deploy: { update_config: { failure_action: 'rollback' } },
    };
    const cluster = await deployed({ services: { web }, secrets: { pw: { content: 'x' } } });
    const { id, spec } = cluster.service('web');
    cluster.run((tx) =>
      updateService(tx, { service: id, spec: { ...spec, task: { container: { image } } } }),
    );
    await cluster.change((tx) => removePayload(tx, 'secret', 'shop_pw'));
    const secrets = cluster.store.view().list('secret');
    expect(secrets).toMatchObject(left);
    expect(secrets[0]?.pendingDelete).toBeUndefined();
  },
);

test('the release of one stack does not examine the others', async () => {
  const file = (image: string) => ({ source: JSON.stringify({ services: { web: { image } } }) });
  const cluster = new StackCluster();
  for (const name of ['shop', 'blog', 'wiki']) {
    await cluster.request(file('web:1'), name);
  }
  const { byQuery } = await countReads(() => cluster.request(file('web:2')));
  expect(cluster.view.byName('stack', 'shop')?.releases.good[0]?.revision).toBe(2);
  expect(byQuery['list stack']).toBeUndefined();
});
