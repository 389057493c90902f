import type { BodyOf, Client, PreviewView } from '@skep/contract';
import { GitServer } from '@skep/controlplane/testing';
import { startAfterOf } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { ProjectFixture } from './project-fixture.ts';

// What a branch can make of its preview, with real git. The tests run in order and share state.

const fixture = new ProjectFixture();
const server = new GitServer();
const params = { stack: 'shop' };
const SETTINGS = { domain: 'preview.example.com', pullRequests: false, branches: ['try'] };
const NAME = 'previews--shop-try';
const WAIT = { timeout: 60_000, interval: 50 };
vi.setConfig({ testTimeout: 120_000 });
let api: Client;

const view = () => fixture.cluster.store.view();
const secret = (client: Client, name: string) =>
  client.call('createSecret', { body: { name, data: Buffer.from('ann:password\n').toString('base64') } });
const update = (body: BodyOf<'updatePreviews'>, client = api) =>
  client.call('updatePreviews', { params, body });

/** Pushes a Compose file, and returns the preview once its attempt has ended. */
async function push(compose: object): Promise<PreviewView> {
  const commit = server.commit({ 'compose.yaml': JSON.stringify(compose) });
  await api.call('syncPreviews', { params });
  await vi.waitFor(() => expect(view().get('preview', NAME)?.attempt?.key).toContain(commit), WAIT);
  return (await api.call('listPreviews', { params })).items[0]!;
}

const web = (fields: object, rest: object = {}): object => ({
  services: { web: { image: 'web:2', ...fields } },
  ...rest,
});

beforeAll(async () => {
  await Promise.all([server.start(), fixture.start(['other'])]);
  api = fixture.root();
  await secret(api, 'payments');
  await fixture.deploy('other', 'blog');
  await api.call('createNetwork', { body: { name: 'backend', driver: 'overlay' } });
  server.commit({ 'compose.yaml': JSON.stringify(web({ image: 'web:1' })) });
  await api.call('deployStackGit', {
    params,
    body: { address: server.address(), ref: 'main', variables: { KEY: 'PLANTED' } },
  });
  server.git('shop', 'switch', '--quiet', '--create', 'try');
});

afterAll(async () => {
  await fixture.stop();
  server.stop();
});

test.each<[object, string]>([
  [{ domain: undefined }, 'domain'],
  [{ domain: '*.example.com' }, 'domain'],
  [{ project: 'default' }, 'project'],
  [{ pullRequests: true }, 'token'],
  [{ branches: [] }, 'branches'],
  [{ maxCount: 0 }, 'maxCount'],
  [{ sleepAfterMs: 5 }, 'sleepAfterMs'],
  [{ basicAuth: 'payments' }, 'basicAuth'],
  [{ seed: { stack: 'nothing' } }, 'seed.stack'],
  [{ seed: { stack: 'other--blog', isUnscrubbed: true, volumes: ['data'] } }, 'seed.stack'],
  [{ seed: { stack: 'shop' } }, 'seed.scrub'],
  [{ forge: 'gitea' }, 'forge'],
])('rejects %j, names the field and changes nothing', async (change, path) => {
  await expect(update({ ...SETTINGS, ...change })).rejects.toMatchObject({ fields: [{ path }] });
  expect(await api.call('listPreviews', { params })).toEqual({ settings: null, items: [] });
  expect((await api.call('listProjects', {})).items.map(({ name }) => name)).not.toContain('previews');
});

test('a deployer needs that role in the project of the previews too, and cannot seed them', async () => {
  const dev = fixture.follower.client(await fixture.signIn('dev', 'none'));
  await fixture.bind('default', 'dev', 'deployer');
  await expect(update({ ...SETTINGS, project: 'other' }, dev)).rejects.toMatchObject({
    code: 'permission_denied',
  });
  await fixture.bind('other', 'dev', 'deployer');
  await expect(update({ ...SETTINGS, project: 'other', seed: { stack: 'shop' } }, dev)).rejects.toMatchObject(
    {
      code: 'permission_denied',
    },
  );
});

test('a preview gets its own names, hosts and variables, and none of the features that reach other stacks', async () => {
  await update({ ...SETTINGS, variableChanges: { COLOR: 'pink' } });
  const labels = { 'skep.domain': 'shop.example.com,api.example.com/v1', 'skep.update.strategy': 'canary' };
  const fields = {
    environment: { KEY: '${KEY:-unset}', COLOR: '${COLOR}', HOST: '${SKEP_PREVIEW_HOST}' },
    ports: ['443:8080'],
    networks: ['backend'],
    volumes: ['data:/data', 'shared:/shared'],
    deploy: { replicas: 5, labels },
  };
  const volumes = {
    data: { name: 'shop_data', driver_opts: { type: 'nfs', device: ':/production' } },
    shared: { external: true, name: 'other--blog_data' },
  };
  const item = await push(web(fields, { volumes, networks: { backend: { external: true } } }));
  expect(item).toMatchObject({ name: NAME, url: 'https://shop-try.preview.example.com/' });
  const { spec } = fixture.service(`${NAME}_web`);
  expect(spec.mode).toEqual({ type: 'replicated', replicas: 1 });
  expect(spec.endpoint?.ports ?? []).toEqual([]);
  expect(spec.labels).toMatchObject({
    'skep.domain': 'shop-try.preview.example.com,api--shop-try.preview.example.com/v1',
    'skep.domain.port': '8080',
    'skep.sleep': '15m',
  });
  expect(spec.labels).not.toHaveProperty(['skep.update.strategy']);
  expect(spec.task.container.env?.toSorted()).toEqual([
    'COLOR=pink',
    'HOST=shop-try.preview.example.com',
    'KEY=unset',
  ]);
  expect(spec.task.container.mounts?.map(({ source, volume }) => [source, volume?.driver])).toEqual([
    [`${NAME}_data`, undefined],
    [`${NAME}_blog_data`, undefined],
  ]);
  expect(spec.task.networks?.map(({ target }) => view().get('network', target)?.spec.name)).toEqual([
    `${NAME}_backend`,
  ]);
});

test('a service can stay out of previews, with its sidecar, and no other one waits for it', async () => {
  const services = {
    web: { image: 'web:2', depends_on: ['mailer', 'db'] },
    db: { image: 'db:1' },
    mailer: { image: 'mailer:1', volumes: ['/var/spool:/spool'], 'x-skep': { 'skip-previews': true } },
    vpn: { image: 'vpn:1', network_mode: 'service:mailer' },
  };
  expect((await push({ services })).error).toBeUndefined();
  const names = view()
    .list('service')
    .map(({ spec }) => spec.name);
  expect(names.filter((name) => name.startsWith(NAME)).sort()).toEqual([`${NAME}_db`, `${NAME}_web`]);
  expect(startAfterOf(fixture.service(`${NAME}_web`).spec.labels)).toMatchObject([{ service: `${NAME}_db` }]);
});

test('a port with a host address never gets the domain', async () => {
  const admin = { image: 'admin:1', ports: ['127.0.0.1:8080:8080'] };
  expect((await push({ services: { admin } })).url).toBeUndefined();
  await push({ services: { admin, web: { image: 'web:2', ports: ['0.0.0.0:3000:3000'] } } });
  expect(routesOf(fixture.service(`${NAME}_admin`).spec)).toEqual([]);
  expect(routesOf(fixture.service(`${NAME}_web`).spec)).toMatchObject([{ port: 3000 }]);
});

test('previews have a generated password until they are made public, also while their commit is broken', async () => {
  const users = (): string | undefined => {
    const { spec } = fixture.service(`${NAME}_web`);
    const found = view().get('secret', spec.task.container.secrets?.[0]?.secretId ?? '');
    return routesOf(spec)[0]?.basicAuth && Buffer.from(found?.data ?? []).toString();
  };
  const password = async (): Promise<string> =>
    Object.values(await api.call('getPreviewPassword', { params })).join(':') + '\n';
  const first = await password();
  expect(first).toMatch(/^preview:\w{25}\n$/);
  expect(users()).toBe(first);
  await update({ isPublic: true });
  await vi.waitFor(() => expect(users()).toBeUndefined(), WAIT);
  expect(await push({ services: 'broken' })).toMatchObject({ state: 'failed' });
  await update({ isPublic: false, resetPassword: true });
  const second = await password();
  expect(second).not.toBe(first);
  await vi.waitFor(() => expect(users()).toBe(second), WAIT);
});

const external = (name: string): object =>
  web({ secrets: ['it'] }, { secrets: { it: { external: true, name } } });

test.each<[string, object, RegExp]>([
  ['a secret of production', external('payments'), /only the external secrets of project previews/],
  ['a secret of another project', external('other--blog_pw'), /secret/],
  ['a host path', web({ volumes: ['/etc:/etc'] }), /no host access/],
  ['the Docker socket', web({ volumes: ['/var/run/docker.sock:/docker.sock'] }), /no host access/],
  ['privileges', web({ privileged: true }), /no host access/],
  ['a capability', web({ cap_add: ['SYS_ADMIN'] }), /no host access/],
  ['the host network', web({ network_mode: 'host' }), /no host access/],
  ['the PIDs of the host', web({ pid: 'host' }), /no host access/],
  ['a device', web({ devices: ['/dev/kvm'] }), /no host access/],
  ['a file outside the repository', web({ env_file: '/etc/os-release' }), /os-release/],
])(
  'a commit that requests %s fails, although an administrator set up the previews',
  async (_, compose, error) => {
    const { spec } = fixture.service(`${NAME}_web`);
    expect(await push(compose)).toMatchObject({
      state: 'failed',
      error: expect.stringMatching(error) as unknown,
    });
    expect(fixture.service(`${NAME}_web`).spec).toEqual(spec);
  },
);

test('a failed preview is a finding of its stack', async () => {
  await vi.waitFor(async () => {
    const { items } = await api.call('listFindings', { query: {} });
    expect(items.map(({ code }) => code)).toContain('preview.failed');
  }, WAIT);
});

test('the password protects every domain, also one that has its own', async () => {
  await secret(fixture.root('previews'), 'users');
  await update({ basicAuth: 'users' });
  await push(
    web({
      deploy: {
        labels: {
          'skep.domain': 'a.example.com',
          'skep.domain.port': '80',
          'skep.domain-admin': 'b.example.com',
          'skep.domain-admin.port': '81',
        },
      },
    }),
  );
  const { labels = {} } = fixture.service(`${NAME}_web`).spec;
  expect(Object.keys(labels).filter((key) => key.endsWith('basic-auth'))).toHaveLength(2);
});

test('a viewer reads the previews without their variables, and changes nothing', async () => {
  const viewer = fixture.follower.client(await fixture.signIn('ann', 'viewer'));
  const listed = await viewer.call('listPreviews', { params });
  expect(listed.settings?.variableNames).toEqual(['COLOR']);
  expect(
    JSON.stringify([
      listed,
      await viewer.call('getStackGit', { params }),
      await viewer.call('getStack', { params }),
    ]),
  ).not.toMatch(new RegExp(`pink|${view().byName('stack', 'shop')?.git?.previews?.password ?? ''}`));
  await expect(viewer.call('getPreviewPassword', { params })).rejects.toMatchObject({
    code: 'permission_denied',
  });
  await expect(viewer.call('removePreview', { params: { ...params, preview: 'try' } })).rejects.toMatchObject(
    { code: 'permission_denied' },
  );
});

test('a repository that seems empty removes no preview, but the deletion of its branch does', async () => {
  const commits = ['main', 'try'].map(
    (branch) => [branch, server.git('shop', 'rev-parse', branch).trim()] as const,
  );
  commits.forEach(([branch]) => server.git('shop', 'update-ref', '-d', `refs/heads/${branch}`));
  expect((await api.call('syncPreviews', { params })).item.error).toContain('no branch or tag main');
  expect(view().get('preview', NAME)).not.toHaveProperty('removal');
  for (const [branch, commit] of commits) {
    server.git('shop', 'update-ref', `refs/heads/${branch}`, commit);
  }
  server.git('shop', 'branch', 'other');
  await update({ branches: ['try', 'other'] });
  expect(view().get('preview', 'previews--shop-other')).toBeDefined();
  server.git('shop', 'branch', '-D', 'other');
  const { items } = (await api.call('syncPreviews', { params })).item;
  expect(items.filter(({ state }) => !state.startsWith('remov')).map(({ name }) => name)).toEqual([NAME]);
  await update({ branches: ['try'] });
});

test('a secret is compared with one of the same project', async () => {
  const previews = fixture.root('previews');
  await previews.call('createSecret', { body: { name: 'payments', data: btoa('another') } });
  const request = { params: { secret: 'users' }, body: { secret: 'payments' } };
  expect(await previews.call('compareSecret', request)).toEqual({ isEqual: false });
});

test('the settings survive a deploy of the stack, and its removal ends its previews', async () => {
  await api.call('deployStackGit', { params, body: { address: server.address(), ref: 'main' } });
  expect((await api.call('listPreviews', { params })).settings).toMatchObject(SETTINGS);
  await api.call('removeStack', { params });
  await vi.waitFor(() => expect(view().byName('stack', NAME)).toBeUndefined(), WAIT);
  expect(view().byName('stack', 'other--blog')).toBeDefined();
});
