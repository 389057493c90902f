import dns from 'node:dns/promises';

import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';

import type { BodyOf, Client } from '@skep/contract';
import type { HostPermission, ServiceSpec } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { withAllImages } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

let cluster: FakeCluster;
let server: TestApiServer;
let admin: Client;
let deployer: Client;
let operator: Client;

beforeEach(async () => {
  cluster = new FakeCluster();
  cluster.first.streams = withAllImages;
  server = await TestApiServer.start(cluster.first);
  admin = server.client(await server.bearer('admin'));
  deployer = server.client(await server.bearer('deployer'));
  operator = server.client(await server.bearer('operator'));
});

afterEach(async () => {
  await server.stop();
});

type Container = ServiceSpec['task']['container'];

const web = (container: Partial<Container> = {}, more: Partial<ServiceSpec['task']> = {}): ServiceSpec => ({
  name: 'web',
  mode: { type: 'replicated', replicas: 1 },
  task: { container: { image: 'sample', ...container }, ...more },
});
const WITH_PATH = web({ mounts: [{ type: 'bind', source: '/srv/data', target: '/data' }] });
const WITH_CAPABILITY = web({ capabilityAdd: ['NET_ADMIN'] });
const WITH_NETWORK = web({}, { networks: [{ target: 'host' }] });
const PRIVILEGED = web({ hostAccess: { privileged: true } });

const params = { service: 'web' };
const REFUSAL =
  'web mounts host path /srv/data, which requires the permission host.paths: ask an administrator to make this change, ' +
  'or grant it to deployers with "swarm update --deployer-permissions host.paths"';

const grant = (...permissions: HostPermission[]): Promise<unknown> =>
  admin.call('patchCluster', { body: { deployerPermissions: permissions } });

/** Returns `ok` or the error message. */
const outcome = (response: Promise<unknown>): Promise<string> =>
  response.then(
    () => 'ok',
    (error: unknown) => (error as Error).message,
  );

describe('in a new cluster', () => {
  test('denies host access to a deployer and states the remedy', async () => {
    const response = await server.request('POST', '/api/v1/services', {
      headers: await server.bearer('deployer'),
      body: WITH_PATH,
    });
    expect([response.status, server.problem(response)]).toMatchObject([
      403,
      {
        code: 'permission_denied',
        detail: REFUSAL,
        details: { reason: 'host.right', role: 'deployer' },
        errors: [{ path: 'task.container.mounts[0].source', code: 'host.right' }],
      },
    ]);
    for (const spec of [WITH_CAPABILITY, WITH_NETWORK, PRIVILEGED]) {
      expect(await outcome(deployer.call('createService', { body: spec }))).toMatch(
        /^web .* requires the permission/,
      );
    }
    expect((await admin.call('listServices')).items).toEqual([]);
    expect(await outcome(deployer.call('createService', { body: web() }))).toBe('ok');
  });

  test.each([
    ['an administrator', () => admin],
    ['root on a manager, through the Docker API,', () => server.local({ 'x-skep-via': 'docker' })],
  ])('%s needs no grant', async (_, client) => {
    for (const [index, spec] of [WITH_PATH, WITH_CAPABILITY, WITH_NETWORK, PRIVILEGED].entries()) {
      const body = { ...spec, name: `web${String(index)}` };
      expect(await outcome(client().call('createService', { body }))).toBe('ok');
    }
  });

  test('other roles can update a service with host access but cannot add more', async () => {
    await admin.call('createService', { body: WITH_PATH });
    const changed = { ...WITH_PATH, task: { container: { ...WITH_PATH.task.container, image: 'other' } } };
    expect(await outcome(deployer.call('putService', { params, body: changed }))).toBe('ok');
    expect(await outcome(operator.call('scaleService', { params, body: { replicas: 3 } }))).toBe('ok');
    expect(await outcome(operator.call('restartService', { params }))).toBe('ok');
    const patch = { task: { container: { capabilityAdd: ['SYS_ADMIN'] } } };
    expect(await outcome(deployer.call('patchService', { params, body: patch }))).toMatch(
      /^web has the capability SYS_ADMIN, which requires the permission host.privileges/,
    );
    expect(await outcome(deployer.call('removeService', { params }))).toBe('ok');
  });

  test('only an administrator can roll back to a spec with host access', async () => {
    await admin.call('createService', { body: WITH_PATH });
    await deployer.call('putService', { params, body: web() });
    expect(await outcome(deployer.call('rollbackService', { params }))).toBe(REFUSAL);
    expect(await outcome(operator.call('rollbackService', { params }))).toBe(
      'web mounts host path /srv/data, which requires the permission host.paths: ask an administrator to make this change',
    );
    expect(await outcome(admin.call('rollbackService', { params }))).toBe('ok');
  });

  test('a user has the permissions of their role', async () => {
    const password = 'correct horse battery';
    await admin.call('createUser', { body: { name: 'dan', role: 'deployer', password } });
    const signedIn = await server.request('POST', '/api/v1/session', { body: { username: 'dan', password } });
    const cookie = signedIn.headers.getSetCookie()[0]?.split(';')[0] ?? '';
    const dan = server.client({ cookie, 'x-requested-with': 'console' });
    expect(await outcome(dan.call('createService', { body: WITH_PATH }))).toBe(REFUSAL);
  });
});

describe('after the permissions of deployers were revoked', () => {
  const stack = { stack: 'shop' };
  const source = (image: string, path = '/srv/data'): string =>
    `services: {web: {image: ${image}, cap_add: [NET_ADMIN], volumes: ["${path}:/data"]}}`;

  beforeEach(async () => {
    await grant('host.paths', 'host.privileges', 'host.network');
  });

  test.each([WITH_PATH, WITH_CAPABILITY, WITH_NETWORK])(
    'a deployer updates, scales, restarts and rolls back a service that has host access',
    async (spec) => {
      await deployer.call('createService', { body: spec });
      await grant();
      const body = { task: { container: { image: 'other' } } };
      expect(await outcome(deployer.call('patchService', { params, body }))).toBe('ok');
      expect(await outcome(deployer.call('rollbackService', { params }))).toBe('ok');
      expect(await outcome(deployer.call('scaleService', { params, body: { replicas: 2 } }))).toBe('ok');
      expect(await outcome(deployer.call('restartService', { params }))).toBe('ok');
      expect(await outcome(deployer.call('createService', { body: { ...spec, name: 'copy' } }))).toMatch(
        /^copy .* requires the permission/,
      );
    },
  );

  test('a deployer redeploys and rolls back a stack that has host access, but cannot add any', async () => {
    const deploy = (body: BodyOf<'deployStack'>): Promise<string> =>
      outcome(deployer.call('deployStack', { params: stack, body }));
    expect(await deploy({ source: source('one') })).toBe('ok');
    await grant();
    expect(await deploy({ source: source('two') })).toBe('ok');
    expect(await deploy({ revision: 1 })).toBe('ok');
    expect(await deploy({ source: source('two', '/etc') })).toMatch(/mounts host path \/etc, which requires/);
  });
});

describe('deployer permissions setting', () => {
  test('grants individual permissions to deployers but not to lower roles', async () => {
    await grant('host.paths');
    expect(await outcome(deployer.call('createService', { body: WITH_PATH }))).toBe('ok');
    expect(await outcome(deployer.call('createService', { body: { ...WITH_NETWORK, name: 'net' } }))).toMatch(
      /"swarm update --deployer-permissions host\.paths,host\.network"$/,
    );
    await deployer.call('putService', { params, body: web() });
    expect(await outcome(operator.call('rollbackService', { params }))).toMatch(
      /requires the permission host\.paths/,
    );
  });

  test('is visible to all roles, changed only by administrators, and audited', async () => {
    await grant('host.paths', 'host.network', 'host.paths');
    const viewer = server.client(await server.bearer('viewer'));
    expect(await viewer.call('getCluster')).toMatchObject({
      deployerPermissions: ['host.network', 'host.paths'],
    });
    await expect(
      deployer.call('patchCluster', { body: { deployerPermissions: ['host.privileges'] } }),
    ).rejects.toMatchObject({ code: 'permission_denied' });
    const details = cluster.first
      .historyAfter(0)
      .flatMap(({ record }) => (record.type === 'audit' ? [record.detail] : []));
    expect(details).toContain('deployerPermissions [] -> ["host.network","host.paths"]');
  });

  test('survives other updates and accepts only known permissions', async () => {
    await grant('host.paths');
    await admin.call('patchCluster', { body: { orchestration: { taskHistoryRetentionLimit: 2 } } });
    expect((await admin.call('getCluster')).deployerPermissions).toEqual(['host.paths']);
    for (const deployerPermissions of [['host.path'], null, 'host.paths']) {
      await expect(admin.call('patchCluster', { body: { deployerPermissions } })).rejects.toMatchObject({
        code: 'invalid_argument',
        fields: [{ path: expect.stringMatching(/^deployerPermissions/) as string }],
      });
    }
  });
});

describe('a stack', () => {
  const source = [
    'services:',
    '  web:',
    '    image: sample',
    '    volumes: [/srv/data:/data, disk:/disk]',
    '  quiet:',
    '    image: sample',
    'volumes:',
    '  disk: {driver_opts: {type: none, o: bind, device: /srv/disk}}',
  ].join('\n');
  const stack = { params: { stack: 'shop' }, body: { source } };
  const message =
    'shop_web mounts host path /srv/data and mounts host path /srv/disk, which requires the permission host.paths';

  test('is rejected atomically, and its plan shows the blocker', async () => {
    const plan = await deployer.call('planStack', stack);
    expect(plan.blockers).toMatchObject([
      { message: expect.stringMatching(`^${message}: ask an administrator`) as string, line: 4, column: 15 },
    ]);
    expect(plan.actions.map(({ op, name }) => `${op} ${name}`)).toContain('create shop_quiet');
    expect(await outcome(deployer.call('deployStack', stack))).toBe(plan.blockers[0]?.message);
    expect((await admin.call('listServices')).items).toEqual([]);
  });

  test('warns an administrator about host access, and deployers can then update it', async () => {
    const plan = await admin.call('planStack', stack);
    expect(plan.blockers).toEqual([]);
    expect(plan.warnings.map(({ message }) => message)).toContain(
      'host access (host.paths) for shop_web: mounts host path /srv/data, mounts host path /srv/disk',
    );
    expect(await outcome(admin.call('deployStack', stack))).toBe('ok');
    const again = { ...stack, body: { source: source.replace('image: sample', 'image: other') } };
    expect((await deployer.call('planStack', again)).blockers).toEqual([]);
    expect(await outcome(deployer.call('deployStack', again))).toBe('ok');
    expect(await outcome(deployer.call('removeStack', { params: stack.params }))).toBe('ok');
  });
});

test('a service plan lists host access as a blocker or a warning', async () => {
  const body = { kind: 'service', spec: WITH_PATH } as const;
  expect(await deployer.call('createPlan', { body })).toMatchObject({
    actions: [{ op: 'create', name: 'web' }],
    blockers: [{ path: 'task.container.mounts[0].source', code: 'host.right', message: REFUSAL }],
  });
  expect(await admin.call('createPlan', { body })).toMatchObject({
    blockers: [],
    warnings: [{ message: 'host access (host.paths) for web: mounts host path /srv/data' }],
  });
});

test("a registry on the host's loopback needs host.network, unless restrictLoopback is off", async () => {
  const resolve = (host: string) =>
    Promise.resolve([{ address: host === 'inner.test' ? '127.0.1.1' : '192.0.2.1' }]);
  const lookup = vi.spyOn(dns, 'lookup').mockImplementation(resolve as never);
  onTestFinished(() => {
    lookup.mockRestore();
  });
  const create = (name: string, image: string) =>
    outcome(deployer.call('createService', { body: { ...web({ image }), name } }));
  expect(await create('web', 'localhost:5000/app:1')).toBe('ok');
  await admin.call('patchCluster', { body: { restrictLoopback: true } });
  for (const host of ['localhost', '127.0.0.1:5000', '127.1:80', '0x7f000001:80', 'inner.test:5000']) {
    expect(await create('other', `${host}/app`)).toContain('requires the permission host.network');
  }
  const source = 'services:\n  a: {image: localhost:5000/app}\n';
  for (const operation of ['planStack', 'deployStack'] as const) {
    const response = deployer.call(operation, { params: { stack: 'shop' }, body: { source } });
    expect(await outcome(response)).toContain('requires the permission host.network');
  }
  expect(await create('remote', 'outer.test/app')).toBe('ok');
  const update = (image: string) =>
    outcome(deployer.call('patchService', { params, body: { task: { container: { image } } } }));
  expect(await update('localhost:5000/app:2')).toBe('ok');
  expect(await update('localhost:22/app:2')).toContain('host.network');
  const mount = (image: string) =>
    outcome(
      deployer.call('patchService', {
        params,
        body: { task: { container: { imageMounts: [{ image, target: '/a' }] } } },
      }),
    );
  expect(await mount('inner.test/site')).toContain('host.network');
  expect(await mount('outer.test/site')).toBe('ok');
  const body = { task: { container: { hooks: { preStart: [{ image: 'inner.test/migrate' }] } } } };
  expect(await outcome(deployer.call('patchService', { params, body }))).toContain('host.network');
  await grant('host.network');
  expect(await create('other', 'localhost:5000/app')).toBe('ok');
});

test('a limit error names the field and a remedy', async () => {
  const headers = await server.bearer('deployer');
  const body = web({ mounts: Array.from({ length: 5000 }, () => ({ type: 'tmpfs', target: '/a' })) });
  expect(server.problem(await server.request('POST', '/api/v1/services', { headers, body })).detail).toMatch(
    /^task\.container\.mounts: has 5000 items but may have at most \d+ items; remove some$/,
  );
});
