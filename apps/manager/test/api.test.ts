import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import type { Type } from '@nestjs/common';
import {
  ENDPOINTS,
  Problem,
  type BodyOf,
  type Endpoint,
  type Operation,
  type PlanAction,
  type RequestOf,
} from '@skep/contract';
import { defined, isSwarmError } from '@skep/kernel';

import { AppModule } from '../src/app.module.ts';
import { OPERATION_KEY } from '../src/request/endpoint.decorator.ts';
import { FakeCluster } from './fake-cluster.ts';
import { withAllImages } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

const WEB = {
  name: 'web',
  task: { container: { image: 'nginx:1.27' } },
  mode: { type: 'replicated' as const, replicas: 3 },
};

let cluster: FakeCluster;
let server: TestApiServer;
let admin: Record<string, string>;

beforeAll(async () => {
  cluster = new FakeCluster();
  cluster.first.streams = withAllImages;
  server = await TestApiServer.start(cluster.first);
  admin = await server.bearer('admin');
});

afterAll(async () => {
  await server.stop();
});

/** Returns the methods of the controllers that a module declares itself. */
function handlersOf(module: Type): object[] {
  const controllers = (Reflect.getMetadata('controllers', module) ?? []) as Type[];
  return controllers.flatMap(({ prototype }) =>
    Object.entries(Object.getOwnPropertyDescriptors(prototype))
      .filter(([name]) => name !== 'constructor')
      .map(([, { value }]) => value as object),
  );
}

function modulesOf(module: Type): Type[] {
  const imports = (Reflect.getMetadata('imports', module) ?? []) as Type[];
  return [...new Set([module, ...imports.flatMap(modulesOf)])];
}

test('every operation has exactly one handler', () => {
  const handled = modulesOf(AppModule)
    .flatMap(handlersOf)
    .map((handler): unknown => Reflect.getMetadata(OPERATION_KEY, handler))
    .filter((operation) => typeof operation === 'string');
  expect(handled.sort()).toEqual(Object.keys(ENDPOINTS).sort());
});

test('no request matches routes of two modules, so the order of the modules does not matter', () => {
  const routes = modulesOf(AppModule).flatMap((module) =>
    handlersOf(module).flatMap((handler) => {
      const path = Reflect.getMetadata('path', handler) as string | undefined;
      const method = Reflect.getMetadata('method', handler) as number;
      return path === undefined ? [] : [{ module, method, path, segments: path.split('/').filter(Boolean) }];
    }),
  );
  const overlap = (a: readonly string[], b: readonly string[]): boolean =>
    a.length === b.length &&
    a.every((each, i) => each === b[i] || each.startsWith(':') || b[i]?.startsWith(':'));
  const conflicts = routes.flatMap((a) =>
    routes
      .filter((b) => a.module !== b.module && a.method === b.method && overlap(a.segments, b.segments))
      .map((b) => `${a.path} and ${b.path}`),
  );
  expect(routes.length).toBeGreaterThan(Object.keys(ENDPOINTS).length);
  expect(routes.filter(({ path }) => /[*{]/.test(path))).toEqual([]);
  expect(conflicts).toEqual([]);
});

describe('invalid input', () => {
  const invalidBodies: readonly (string | undefined)[] = [
    undefined,
    '',
    'null',
    '[]',
    '42',
    '"text"',
    '{',
    '{"__proto__":{"x":1}}',
    '{"unknown":1}',
    `{"name":"${'a'.repeat(100_000)}"}`,
    '{"spec":{"name":[[[[]]]]},"replicas":-1,"source":5,"kind":"stack"}',
  ];

  test.each(Object.keys(ENDPOINTS) as Operation[])('%s never returns 500', async (operation) => {
    const endpoint: Endpoint = ENDPOINTS[operation];
    const refs = ['nothing', '%00', '..%2f..%2fetc', 'ä'.repeat(80), "x' OR 1=1"];
    for (const [index, ref] of refs.slice(0, endpoint.path.includes(':') ? refs.length : 1).entries()) {
      const path = `/api/v1${endpoint.path.replace(/:\w+/g, encodeURI(ref))}`;
      for (const raw of endpoint.method === 'GET' || index > 0 ? [undefined] : invalidBodies) {
        const response = await server.request(
          endpoint.method,
          `${path}?limit=zz&nope=1`,
          defined({
            headers: admin,
            raw,
          }),
        );
        expect([response.status, path, raw]).not.toEqual([500, path, raw]);
        if (response.status >= 400) {
          expect(Problem.safeParse(response.json).success).toBe(true);
          expect(response.headers.get('content-type')).toContain('application/problem+json');
        }
      }
    }
  });

  test('reports the line and column of malformed JSON', async () => {
    const response = await server.request('POST', '/api/v1/services', {
      raw: '{"name": "web",\n  oops}',
      headers: admin,
    });
    expect(response.status).toBe(400);
    expect(server.problem(response).detail).toMatch(/not valid JSON: line 2, column 3/);
  });

  test('rejects a body over 4 MiB', async () => {
    const response = await server.request('POST', '/api/v1/services', {
      raw: `"${'x'.repeat(10_000_000)}"`,
      headers: admin,
    });
    expect([response.status, server.problem(response).code]).toEqual([413, 'too_large']);
  });

  test('names each invalid field, including unknown keys', async () => {
    const response = await server.request('POST', '/api/v1/services', {
      headers: admin,
      body: { ...WEB, name: 'no spaces', replica: 1, mode: { type: 'replicated', replicas: -1 } },
    });
    expect(response.status).toBe(400);
    expect(server.problem(response).errors?.map(({ path, code }) => [path, code])).toEqual([
      ['name', 'invalid_format'],
      ['mode.replicas', 'too_small'],
      ['replica', 'unknown_key'],
    ]);
  });

  test('returns 404 for an unknown path', async () => {
    const response = await server.request('GET', '/api/v1/nothing', { headers: admin });
    expect([response.status, server.problem(response).code]).toEqual([404, 'not_found']);
  });
});

describe('services', () => {
  test('are created, read, scaled, patched, rolled back and removed', async () => {
    const client = server.client(admin);
    const created = await client.call('createService', { body: WEB });
    expect(created.item.tasks).toEqual({ running: 0, desired: 3 });
    expect(created.rev).toBe(created.item.version);
    await client.call('scaleService', { params: { service: 'web' }, body: { replicas: 5 } });
    const patched = await client.call('patchService', {
      params: { service: created.item.id.slice(0, 6) },
      body: { task: { container: { image: 'nginx:1.28' } }, labels: { tier: 'front' } },
    });
    expect(patched.item.spec).toMatchObject({
      labels: { tier: 'front' },
      mode: { replicas: 5 },
      task: { container: { image: 'nginx:1.28' } },
    });
    const rolledBack = await client.call('rollbackService', { params: { service: 'web' } });
    expect(rolledBack.item.spec.task.container.image).toBe('nginx:1.27');
    const events = await client.call('listEvents', { query: { target: 'web', action: 'service.updated' } });
    expect(events.items.map(({ attributes }) => attributes?.['rollback'])).toEqual([
      'true',
      undefined,
      undefined,
    ]);
    const { items } = await client.call('listServices', { query: { name: 'we', label: ['nope'] } });
    expect(items).toEqual([]);
    await client.call('removeService', { params: { service: 'web' } });
    await expect(client.call('getService', { params: { service: 'web' } })).rejects.toMatchObject({
      code: 'not_found',
      message: 'service web not found',
    });
  });

  test('pauses and resumes an update, and records who paused it', async () => {
    const client = server.client(admin);
    await client.call('createService', { body: { ...WEB, name: 'paused' } });
    const params = { service: 'paused' };
    await expect(client.call('pauseRollout', { params })).rejects.toMatchObject({
      code: 'failed_precondition',
      message: 'service paused has no update in progress',
    });
    await client.call('restartService', { params });
    const paused = await client.call('pauseRollout', { params });
    expect(paused.item.updateStatus).toMatchObject({
      state: 'paused',
      message: expect.stringMatching(/^update paused by \S/) as string,
    });
    const resumed = await client.call('resumeRollout', { params });
    expect(resumed.item.updateStatus?.state).toBe('updating');
    await client.call('removeService', { params });
  });

  test('tasks that a rollback does not change count as up to date', async () => {
    const client = server.client(admin);
    const { item } = await client.call('createService', { body: { ...WEB, name: 'kept' } });
    cluster.commit((tx) => {
      const service = tx.get('service', item.id);
      tx.create('task', {
        id: 'kept1',
        serviceId: item.id,
        serviceName: 'kept',
        slot: 1,
        nodeId: cluster.first.nodeId,
        spec: service?.spec.task ?? WEB.task,
        specVersion: service?.specVersion ?? 0,
        status: { state: 'running', atMs: tx.nowMs, message: '' },
        desiredState: 'running',
        networks: [],
      });
    });
    const upToDate = async (): Promise<string[]> => {
      const { items } = await client.call('listTasks', { query: { service: ['kept'], upToDate: true } });
      return items.map(({ id }) => id);
    };
    const params = { service: 'kept' };
    await client.call('scaleService', { params, body: { replicas: 5 } });
    await client.call('rollbackService', { params });
    expect(await upToDate()).toEqual(['kept1']);
    await client.call('patchService', { params, body: { task: { container: { image: 'nginx:1.28' } } } });
    expect(await upToDate()).toEqual([]);
    await client.call('removeService', { params });
  });

  test('filters tasks by the labels of the container and of the service', async () => {
    const client = server.client(admin);
    const { item } = await client.call('createService', { body: { ...WEB, name: 'tagged' } });
    cluster.commit((tx) => {
      for (const [slot, tier] of ['front', 'back'].entries()) {
        tx.create('task', {
          id: tier,
          serviceId: item.id,
          serviceName: 'tagged',
          slot: slot + 1,
          labels: { team: 'shop' },
          spec: { container: { ...WEB.task.container, labels: { tier } } },
          specVersion: 1,
          status: { state: 'new', atMs: tx.nowMs, message: '' },
          desiredState: 'running',
          networks: [],
        });
      }
    });
    const found = async (...label: string[]): Promise<string[]> =>
      (await client.call('listTasks', { query: { label } })).items.map(({ id }) => id);
    expect(await found('team=shop')).toEqual(['front', 'back']);
    expect(await found('team', 'tier=back')).toEqual(['back']);
    expect(await found('team=other', 'tier')).toEqual([]);
    await client.call('removeService', { params: { service: 'tagged' } });
  });

  test('does not count tasks on a down node as running', async () => {
    const client = server.client(admin);
    const { item } = await client.call('createService', { body: { ...WEB, name: 'lost' } });
    const setState = (state: 'ready' | 'down') =>
      cluster.commit((tx) => {
        const node = tx.get('node', cluster.first.nodeId)!;
        tx.patch('node', node.id, { status: { ...node.status, state } });
      });
    cluster.commit((tx) =>
      tx.create('task', {
        id: 'lost1',
        serviceId: item.id,
        serviceName: 'lost',
        slot: 1,
        nodeId: cluster.first.nodeId,
        spec: item.spec.task,
        specVersion: item.specVersion,
        status: { state: 'running', atMs: tx.nowMs, message: '' },
        desiredState: 'running',
        networks: [],
      }),
    );
    const params = { service: 'lost' };
    expect((await client.call('getService', { params })).tasks.running).toBe(1);
    setState('down');
    expect((await client.call('getService', { params })).tasks.running).toBe(0);
    setState('ready');
    await client.call('removeService', { params });
  });

  test('exports a service as a Compose file and applies edits of that file', async () => {
    const client = server.client(admin);
    const params = { service: 'told' };
    const withEnv = (...env: string[]) => ({ container: { image: 'nginx:1.27', env } });
    await client.call('createService', { body: { ...WEB, name: 'told', task: withEnv('A=1', 'B=2') } });
    const viewer = server.client(await server.bearer('viewer'));
    const { source: from } = await viewer.call('exportService', { params });
    const same = await client.call('planService', { params, body: { source: from } });
    expect([same.blockers, same.actions.map(({ op }) => op)]).toEqual([[], ['keep']]);

    await client.call('patchService', { params, body: { task: withEnv('A=1', 'B=3') } });
    const body = { source: from.replace('A=1', 'A=2'), from };
    await expect(viewer.call('planService', { params, body })).rejects.toMatchObject({
      code: 'permission_denied',
    });
    const { spec, version, impact } = await client.call('planService', { params, body });
    expect(spec).toEqual({ ...WEB, name: 'told', task: withEnv('A=2', 'B=3') });
    expect(impact.tasksStopped).toBe(0);
    const put = { params, query: { version }, body: spec! };
    expect((await client.call('putService', put)).item.spec).toEqual(spec);
    await expect(client.call('putService', put)).rejects.toMatchObject({ code: 'version_conflict' });

    const source = 'services:\n  told:\n    image: nginx:1.28\n    replica: 2\n';
    const bad = await client.call('planService', { params, body: { source } });
    expect(bad.blockers).toMatchObject([{ path: 'services.told.replica', line: 4, column: 5 }]);
    expect(bad.spec).toBeUndefined();
    await client.call('removeService', { params });
  });

  test('reports name, version and port conflicts', async () => {
    const client = server.client(admin);
    const port = { protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' } as const;
    const { item } = await client.call('createService', {
      body: { ...WEB, name: 'one', endpoint: { ports: [port] } },
    });
    await expect(client.call('createService', { body: { ...WEB, name: 'one' } })).rejects.toMatchObject({
      code: 'name_conflict',
    });
    await client.call('scaleService', { params: { service: 'one' }, body: { replicas: 4 } });
    const stale = await server.request('PUT', '/api/v1/services/one', {
      headers: { ...admin, 'if-match': `"${String(item.version)}"` },
      body: { ...WEB, name: 'one' },
    });
    expect([stale.status, server.problem(stale).code]).toEqual([409, 'version_conflict']);
    const clash = await server.request('POST', '/api/v1/services', {
      headers: admin,
      body: { ...WEB, name: 'two', endpoint: { ports: [port] } },
    });
    expect(clash.status).toBeGreaterThanOrEqual(400);
    expect(server.problem(clash).detail).toMatch(/8080/);
    expect((await client.call('listServices', { query: { name: '=two' } })).items).toEqual([]);
  });

  test('a plan lists the changes without applying them', async () => {
    const client = server.client(admin);
    await client.call('createService', { body: { ...WEB, name: 'planned' } });
    const rev = cluster.logIndex;
    const plan = await client.call('createPlan', {
      body: { kind: 'scale', service: 'planned', replicas: 10 },
    });
    expect(plan.actions).toMatchObject([
      { op: 'update', name: 'planned', changes: [{ path: 'mode.replicas', before: 3, after: 10 }] },
    ]);
    expect(plan.impact).toEqual({ tasksStarted: 7, tasksRestarted: 0, tasksStopped: 0 });
    const blocked = await client.call('createPlan', {
      body: { kind: 'service', spec: { ...WEB, name: 'planned' } },
    });
    expect(blocked.blockers).toHaveLength(1);
    expect(cluster.logIndex).toBe(rev);
  });
});

describe('stacks', () => {
  const source = `# kept word for word
services:
  app:
    image: busybox:1
    networks: [back]
    deploy:
      replicas: 2
networks:
  back: {}
`;

  test('are deployed, exported, updated through a plan and removed', async () => {
    const client = server.client(admin);
    const plan = await client.call('planStack', { params: { stack: 'shop' }, body: { source } });
    expect(plan.blockers).toEqual([]);
    const deployed = await client.call('deployStack', {
      params: { stack: 'shop' },
      body: { source, message: 'first', planId: plan.planId },
    });
    expect(deployed.plan.actions.map(({ kind, op, name }) => `${op} ${kind} ${name}`).sort()).toEqual([
      'create network shop_back',
      'create service shop_app',
    ]);
    expect(deployed.item).toMatchObject({ name: 'shop', revision: 1, services: 1, tasks: { desired: 2 } });
    const { items: reported } = await client.call('listEvents', { query: { target: 'shop_app' } });
    expect(reported).toMatchObject([
      { action: 'service.created', target: { kind: 'service', name: 'shop_app' } },
    ]);
    const named = await client.call('listEvents', { query: { name: ['shop', 'shop_app', 'sho'] } });
    expect(named.items.map(({ action }) => action).sort()).toEqual(['service.created', 'stack.deployed']);
    const text = await client.call('getStackSource', { params: { stack: 'shop' } });
    expect([text.source, text.message]).toEqual([source, 'first']);
    const exported = await client.call('exportStack', { params: { stack: 'shop' } });
    const same = await client.call('planStack', {
      params: { stack: 'shop' },
      body: { source: exported.source },
    });
    expect(same.actions.map(({ op }) => op)).toEqual(['keep', 'keep']);

    const ports = "    ports: ['127.0.0.1:5432:5432', '203.0.113.9:80:80']\n";
    const published = source.replace('    deploy:', `${ports}    deploy:`);
    const opened = await client.call('planStack', { params: { stack: 'shop' }, body: { source: published } });
    expect(opened.blockers).toEqual([]);
    expect(opened.warnings.map(({ line, message }) => [line, message])).toEqual([
      [undefined, expect.stringContaining('published on 203.0.113.9, but no node reports this address')],
    ]);

    const changed = source.replace('busybox:1', 'busybox:2');
    const next = await client.call('planStack', { params: { stack: 'shop' }, body: { source: changed } });
    expect(next.actions.find(({ kind }) => kind === 'service')).toMatchObject({
      op: 'update',
      changes: [
        { path: 'labels.com.docker.stack.image' },
        { path: 'task.container.image', before: 'busybox:1', after: 'busybox:2' },
      ],
      tasksRestarted: 2,
    });
    await expect(
      client.call('deployStack', {
        params: { stack: 'shop' },
        body: { source: changed, planId: plan.planId },
      }),
    ).rejects.toMatchObject({ code: 'version_conflict' });
    await client.call('removeStack', { params: { stack: 'shop' } });
    expect((await client.call('listServices', { query: { stack: 'shop' } })).items).toEqual([]);
  });

  test('changed config content creates a new version and restarts the tasks that use it', async () => {
    const client = server.client(admin);
    const params = { stack: 'site' };
    const withText = (text: string): { source: string } => ({
      source: `services: {web: {image: a, configs: [page]}}\nconfigs: {page: {content: ${text}}}\n`,
    });
    const changesOf = ({ actions }: { readonly actions: readonly PlanAction[] }): string[] =>
      actions.filter(({ op }) => op !== 'keep').map(({ op, kind, name }) => `${op} ${kind} ${name}`);
    await client.call('deployStack', { params, body: withText('one') });
    const plan = await client.call('planStack', { params, body: withText('two') });
    expect(changesOf(plan)).toEqual(['replace config site_page', 'update service site_web']);
    expect(plan.actions.find(({ kind }) => kind === 'service')).toMatchObject({
      changes: [{ path: 'task.container.configs[0].content' }],
      tasksRestarted: 1,
    });
    await client.call('deployStack', { params, body: { ...withText('two'), planId: plan.planId } });
    expect(changesOf(await client.call('planStack', { params, body: withText('two') }))).toEqual([]);
    await client.call('removeStack', { params });
    expect((await client.call('listConfigs', {})).items).toEqual([]);
  });

  test('a plan lists missing files and locates errors in included files', async () => {
    const text = 'include: [db.yaml]\nservices:\n  web:\n    image: nginx:1\n    env_file: ./web.env\n';
    const planned = async (files: Readonly<Record<string, string>>) => {
      const body = {
        source: text,
        files: Object.fromEntries(Object.entries(files).map(([path, one]) => [path, btoa(one)])),
      };
      const plan = await server.client(admin).call('planStack', { params: { stack: 'site' }, body });
      return { missing: plan.missingFiles, blockers: plan.blockers };
    };
    expect((await planned({})).missing).toEqual(['.env', 'db.yaml', './web.env']);
    const bad = 'services:\n  db:\n    image: postgres:18\n    nonsense: 1\n';
    const { missing, blockers } = await planned({ 'db.yaml': bad, 'web.env': 'A=1' });
    expect(missing).toEqual(['.env']);
    expect(blockers).toEqual([
      { path: 'services.db.nonsense', code: 'compose', message: expect.stringMatching(/^db\.yaml:4:5: /) },
    ]);
  });

  test('a deploy preserves and reports drift, and a reset reverts it', async () => {
    const client = server.client(admin);
    const params = { stack: 'scaled' };
    const body = { source: 'services: {web: {image: a, deploy: {replicas: 2}}}' };
    await client.call('deployStack', { params, body });
    // Like docker service scale: sends the full spec with explicit defaults.
    const { spec, version } = await client.call('getService', { params: { service: 'scaled_web' } });
    await client.call('putService', {
      params: { service: 'scaled_web' },
      query: { version },
      body: {
        ...spec,
        mode: { type: 'replicated', replicas: 5 },
        endpoint: { ...spec.endpoint, mode: 'vip' },
      },
    });
    const replicas = async (): Promise<unknown> =>
      (await client.call('getService', { params: { service: 'scaled_web' } })).spec.mode;
    const kept = await client.call('planStack', { params, body });
    const drift = [{ path: 'mode.replicas', before: 5, after: 2 }];
    expect(kept.actions.at(-1)).toMatchObject({ op: 'keep', changes: [], drift });
    await client.call('deployStack', { params, body });
    expect(await replicas()).toMatchObject({ replicas: 5 });
    const reset = await client.call('planStack', { params, body: { ...body, reset: true } });
    expect(reset.actions.at(-1)).toMatchObject({ op: 'update', changes: drift, tasksStopped: 3 });
    expect(reset.actions.at(-1)).not.toHaveProperty('drift');
    await client.call('deployStack', { params, body: { ...body, reset: true, planId: reset.planId } });
    expect(await replicas()).toMatchObject({ replicas: 2 });
    await client.call('deployStack', { params, body: { source: 'services: {other: {image: a}}' } });
    await client.call('removeStack', { params });
    for (const target of ['scaled_web', 'scaled_other']) {
      const { items } = await client.call('listEvents', { query: { target } });
      expect([items[0]?.action, items.at(-1)?.action]).toEqual(['service.removed', 'service.created']);
    }
  });

  test('rotates a secret for the selected services and lists the others', async () => {
    const client = server.client(admin);
    const data = (text: string): string => Buffer.from(text).toString('base64');
    await client.call('createSecret', { body: { name: 'turned', data: data('1') } });
    const file = { name: 'turned', uid: '0', gid: '0', mode: 0o444 };
    const secrets = [{ secretId: '', secretName: 'turned', file }];
    const task = { container: { image: 'nginx:1.27', secrets } };
    for (const name of ['turned_a', 'turned_b']) {
      await client.call('createService', { body: { ...WEB, name, task, endpoint: {} } });
    }
    const params = { secret: 'turned' };
    const first = await client.call('rotateSecret', {
      params,
      body: { data: data('2'), services: ['turned_a'] },
    });
    expect(first.services.map(({ spec }) => spec.name)).toEqual(['turned_a']);
    expect(first.outdatedServices.map(({ name }) => name)).toEqual(['turned_b']);
    const second = await client.call('rotateSecret', { params, body: { services: ['turned_b'] } });
    expect(second.outdatedServices).toEqual([]);
    const { items: reported } = await client.call('listEvents', { query: { target: 'turned_b' } });
    expect(reported.map(({ action }) => action)).toEqual(['service.updated', 'service.created']);
    await expect(client.call('rotateSecret', { params, body: {} })).rejects.toMatchObject({
      code: 'invalid_argument',
    });
    for (const service of ['turned_a', 'turned_b']) {
      await client.call('removeService', { params: { service } });
    }
  });

  test("a plan ID stays valid when a secret's content changes", async () => {
    const client = server.client(admin);
    const params = { stack: 'vault' };
    const withText = (text: string): { source: string } => ({
      source: `services: {web: {image: a, secrets: [key]}}\nsecrets: {key: {content: ${text}}}\n`,
    });
    const secretIds: (string | undefined)[] = [];
    for (const text of ['one', 'two', 'three', 'three']) {
      const { planId } = await client.call('planStack', { params, body: withText(text) });
      await client.call('deployStack', { params, body: { ...withText(text), planId } });
      const { spec } = await client.call('getService', { params: { service: 'vault_web' } });
      const secretId = spec.task.container.secrets?.[0]?.secretId;
      const comparison = await client.call('compareSecret', {
        params: { secret: secretId ?? '' },
        body: { data: Buffer.from(text).toString('base64') },
      });
      expect(comparison.isEqual, `the service has the text ${text}`).toBe(true);
      secretIds.push(secretId);
    }
    // Changed content creates a new secret. Unchanged content reuses it.
    expect(secretIds.map((id) => secretIds.indexOf(id))).toEqual([0, 1, 2, 2]);
    await client.call('removeStack', { params });
  });

  test('compares a secret with a value and rate-limits comparisons', async () => {
    const client = server.client(admin);
    const data = (text: string): string => Buffer.from(text).toString('base64');
    await client.call('createSecret', { body: { name: 'guessed', data: data('right') } });
    await client.call('createSecret', { body: { name: 'guessed_too', data: data('right') } });
    const compare = async (body: BodyOf<'compareSecret'>): Promise<boolean> =>
      (await client.call('compareSecret', { params: { secret: 'guessed' }, body })).isEqual;
    expect(await compare({ data: data('right') })).toBe(true);
    expect(await compare({ data: data('wrong') })).toBe(false);
    expect(await compare({ secret: 'guessed_too' })).toBe(true);
    await expect(compare({})).rejects.toMatchObject({ code: 'invalid_argument' });
    await expect(compare({ secret: 'guessed', data: data('right') })).rejects.toMatchObject({
      code: 'invalid_argument',
    });
    const many = Array.from({ length: 60 }, () => compare({ data: data('wrong') }));
    const rejected = (await Promise.allSettled(many)).filter(({ status }) => status === 'rejected');
    // The rate limit window may reset during these requests.
    expect(rejected.length).toBeGreaterThanOrEqual(20);
    expect(rejected[0]).toMatchObject({ reason: { code: 'resource_exhausted' } });
  });

  test('runs a built image by digest and restores it on rollback', async () => {
    const client = server.client(admin);
    const params = { stack: 'built' };
    const source = 'services: {web: {build: {args: {TOKEN: "$TOKEN"}}}}\n';
    const digest = (digit: string): string => `built-web@sha256:${digit.repeat(64)}`;
    const deploy = (digit: string) =>
      client.call('deployStack', {
        params,
        body: { source, variables: { STACK_IMAGES: digest(digit), TOKEN: 'PLANTED' } },
      });
    const image = async (): Promise<string> =>
      (await client.call('getService', { params: { service: 'built_web' } })).spec.task.container.image;
    expect((await deploy('a')).plan.warnings).toEqual([]);
    expect(await image()).toBe(digest('a'));
    expect((await deploy('a')).plan.actions).toMatchObject([{ op: 'keep' }, { op: 'keep' }]);
    await deploy('b');
    expect(await image()).toBe(digest('b'));
    await client.call('deployStack', { params, body: { revision: 1 } });
    expect(await image()).toBe(digest('a'));
    // Send the source and variables back unchanged, as the console does.
    const { variables, ...text } = await client.call('getStackSource', { params });
    expect([text.source, variables]).toEqual([source, { STACK_IMAGES: digest('a') }]);
    const again = await client.call('planStack', { params, body: { source, variables } });
    expect(again.actions.every(({ op }) => op === 'keep')).toBe(true);
    const without = await client.call('planStack', { params, body: { source } });
    expect(without.warnings).toMatchObject([{ line: 1, message: /^build: managers build nothing/ }]);
    await client.call('removeStack', { params });
  });

  test("rolls back without the revision's files and restores its secret while that is stored", async () => {
    const client = server.client(admin);
    const params = { stack: 'past' };
    const text = (image: string): string => `# revision ${image}
services:
  web:
    image: ${image}
    env_file: web.env
    configs: [{source: page, target: /page}, host]
    secrets: [key]
configs: {page: {file: page.txt}, host: {template_driver: golang, content: 'on {{.Node.ID}}'}}
secrets: {key: {file: key.txt}}
`;
    const revision = (image: string): { source: string; files: Record<string, string> } => ({
      source: text(image),
      files: {
        'web.env': btoa(`IMAGE=${image}`),
        'page.txt': btoa(`page of ${image}, $1`),
        'key.txt': btoa(`PLANTED ${image}`),
      },
    });
    const deploy = (body: RequestOf<'deployStack'>['body']) => client.call('deployStack', { params, body });
    const secretData = (): string => {
      const { configs = [], secrets = [] } = cluster.first.store.view().byName('service', 'past_web')!.spec
        .task.container;
      const data = [
        cluster.first.store.view().get('secret', secrets[0]?.secretId ?? '')?.data,
        cluster.first.store.view().get('config', configs[0]?.configId ?? '')?.data,
      ];
      return data.map((one) => new TextDecoder().decode(one)).join();
    };
    await deploy(revision('a'));
    await deploy(revision('b'));
    const plan = await client.call('planStack', { params, body: { revision: 1 } });
    expect([plan.blockers, plan.warnings]).toEqual([[], []]);
    expect(plan.actions.map(({ op, kind, name }) => `${op} ${kind} ${name}`)).toEqual([
      'keep network past_default',
      'replace secret past_key',
      'replace config past_page',
      'keep config past_host',
      'update service past_web',
    ]);
    expect(JSON.stringify(plan)).not.toContain('PLANTED');
    const { item } = await deploy({ revision: 1, planId: plan.planId });
    expect(item).toMatchObject({ revision: 3, message: 'rollback to revision 1' });
    const events = await client.call('listEvents', { query: { target: 'past', action: 'stack.deployed' } });
    expect(events.items.map(({ attributes }) => attributes?.['toRevision'])).toEqual([
      '1',
      undefined,
      undefined,
    ]);
    const { items: services } = await client.call('listServices', { query: { stack: 'past' } });
    expect(services).toMatchObject([
      { updateStatus: { state: 'updating', isRevisionRollback: true }, slots: { healthy: 0, desired: 1 } },
    ]);
    expect(item.slots).toEqual({ healthy: 0, desired: 1 });
    expect(JSON.stringify(item)).not.toContain('packed');
    expect(secretData()).toBe('PLANTED a,page of a, $1');
    expect((await client.call('getStackSource', { params })).source).toBe(text('a'));
    const same = await client.call('planStack', { params, body: revision('a') });
    expect(same.actions.map(({ op, drift }) => [op, drift])).toEqual(
      same.actions.map(() => ['keep', undefined]),
    );

    await deploy(revision('b'));
    await deploy(revision('c'));
    await deploy(revision('d'));
    const late = await client.call('planStack', { params, body: { revision: 3 } });
    expect(late.warnings.map(({ message }) => message)).toEqual([
      'secret past_key keeps its current value, because the value of revision 3 is no longer stored',
    ]);
    await deploy({ revision: 3 });
    expect(secretData()).toBe('PLANTED d,page of a, $1');
    await expect(deploy({ revision: 40 })).rejects.toMatchObject({
      message: expect.stringContaining('revision 40 is stored only in the history database'),
    });
    await client.call('removeStack', { params });
  });

  test('an unused config version after scaling does not appear in the plan', async () => {
    const client = server.client(admin);
    const params = { stack: 'tidy' };
    const withText = (content: string) => ({
      source: `{services: {web: {image: web, configs: [page]}}, configs: {page: {content: ${content}}}}`,
    });
    await client.call('deployStack', { params, body: withText('one') });
    await client.call('deployStack', { params, body: withText('two') });
    await client.call('scaleService', { params: { service: 'tidy_web' }, body: { replicas: 2 } });
    const plan = await client.call('planStack', { params, body: withText('two') });
    expect(plan.actions.map(({ op, name }) => `${op} ${name}`)).toEqual([
      'keep tidy_default',
      'keep tidy_page',
      'keep tidy_web',
    ]);
    await client.call('deployStack', { params, body: { ...withText('two'), planId: plan.planId } });
    const { items } = await client.call('listConfigs', { query: { name: ['tidy'] } });
    expect(items.map(({ spec }) => spec.name)).toEqual(['tidy_page']);
    await client.call('removeStack', { params });
  });

  test('reports source errors with line and column and deploys nothing', async () => {
    const bad = 'services:\n  web:\n    image: nginx\n    build: .\n   x: 1\n';
    const rev = cluster.logIndex;
    const response = await server.request('PUT', '/api/v1/stacks/bad', {
      headers: admin,
      body: { source: bad },
    });
    expect(response.status).toBe(400);
    const { errors } = server.problem(response);
    expect(errors?.[0]?.line).toBeGreaterThan(0);
    expect(errors?.[0]?.column).toBeGreaterThan(0);
    const rejected = await server.request('PUT', '/api/v1/stacks/bad', {
      headers: admin,
      body: { source: 'services:\n  web:\n    image: nginx\n    nonsense: 1\n' },
    });
    expect(server.problem(rejected).errors).toMatchObject([{ line: 4, column: 5 }]);
    expect(server.problem(rejected).detail).toMatch(/line 4, column 5/);
    expect(cluster.first.view((tx) => tx.byName('stack', 'bad'))).toBeUndefined();
    // The only writes are the audit records of the two rejections.
    expect(cluster.logIndex - rev).toBeLessThanOrEqual(2);
  });

  test('rejects a source of 2 MiB', async () => {
    const response = await server.request('PUT', '/api/v1/stacks/big', {
      headers: admin,
      body: { source: `# ${'x'.repeat(2 * 1024 * 1024)}` },
    });
    expect([response.status, server.problem(response).code]).toEqual([413, 'too_large']);
  });
});

describe('sensitive data', () => {
  test('no response or log line contains secrets, keys or password hashes', async () => {
    const client = server.client(admin);
    const canary = 'CANARY-secret-value';
    const password = 'CANARY-password-1';
    await client.call('createSecret', {
      body: { name: 'db', data: Buffer.from(canary).toString('base64') },
    });
    await client.call('createUser', { body: { name: 'grace', role: 'viewer', password } });
    await server.request('POST', '/api/v1/session', { body: { username: 'grace', password } });
    const reported: string[] = [];
    for (const [operation, endpoint] of Object.entries<Endpoint>(ENDPOINTS)) {
      if (endpoint.method === 'GET' && operation !== 'getLogs') {
        const path = endpoint.path.replace(':secret', 'db').replace(':user', 'grace').replace(/:\w+/, 'self');
        reported.push((await server.request('GET', `/api/v1${path}`, { headers: admin })).text);
      }
    }
    const all = [...reported, ...server.logLines].join('\n');
    expect(all).toContain('"name":"grace"');
    expect(all).not.toContain('CANARY');
    expect(all).not.toContain(Buffer.from(canary).toString('base64'));
    expect(all).not.toContain('$argon2');
  });
});

describe('typed client', () => {
  test("throws the manager's error", async () => {
    const failure: unknown = await server
      .client(admin)
      .call('getNode', { params: { node: 'nowhere' } })
      .catch((error: unknown) => error);
    expect(isSwarmError(failure, 'not_found')).toBe(true);
  });

  test("authenticates as the host's root on the local socket", async () => {
    const me = await server.local().call('getMe');
    expect(me).toMatchObject({ principal: 'local:root@manager-1', role: 'admin', via: 'local' });
  });
});

test('patches node labels, drains a node and rejects demoting the last manager', async () => {
  const client = server.client(admin);
  await client.call('patchNode', { params: { node: 'self' }, body: { labels: { zone: 'a', disk: 'ssd' } } });
  const { item } = await client.call('patchNode', {
    params: { node: 'manager-1' },
    body: { labels: { disk: null }, availability: 'drain' },
  });
  expect(item.spec).toMatchObject({ labels: { zone: 'a' }, availability: 'drain' });
  const { items: reported } = await client.call('listEvents', { query: { node: item.id } });
  expect(reported[0]).toMatchObject({ action: 'node.drain', target: { kind: 'node', name: 'manager-1' } });
  expect((await client.call('listNodes', { query: { nodeLabel: 'zone=a' } })).items).toHaveLength(1);
  await expect(client.call('demoteNode', { params: { node: 'self' } })).rejects.toMatchObject({
    code: 'failed_precondition',
  });
});

test('serves health checks, metrics and the OpenAPI document', async () => {
  expect((await server.request('GET', '/healthz')).text).toBe('ok\n');
  expect((await server.request('GET', '/readyz')).status).toBe(200);
  expect((await server.request('GET', '/metrics')).status).toBe(401);
  expect((await server.request('GET', '/metrics', { headers: admin })).text).toContain(
    'skep_store_objects{kind="node"} 1',
  );
  expect((await server.request('GET', '/api/v1/openapi.json')).json).toMatchObject({ openapi: '3.1.0' });
  expect((await server.request('GET', '/api/v1/x-skep.schema.json')).json).toHaveProperty(
    'properties.x-skep',
  );
});

test('paginates lists with a cursor', async () => {
  const client = server.client(admin);
  for (const name of ['p1', 'p2', 'p3']) {
    await client.call('createConfig', { body: { name, data: 'eA==' } });
  }
  const seen: string[] = [];
  let cursor: string | undefined;
  do {
    const page = await client.call('listConfigs', {
      query: defined({ name: 'p', limit: 2, cursor }),
    });
    seen.push(...page.items.map(({ spec }) => spec.name));
    cursor = page.next;
  } while (cursor !== undefined);
  expect(seen).toEqual(['p1', 'p2', 'p3']);
});
