import { createHmac } from 'node:crypto';

import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';

import type { Client } from '@skep/contract';
import { GitServer } from '@skep/controlplane/testing';

import { FakeCluster } from './fake-cluster.ts';
import { withAllImages } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

/*
 * Follows one stack from its first commit. Each test builds on the previous one, because the tests use real git and a
 * fresh setup for each would dominate the run time.
 */

const COMPOSE = `services:
  web:
    image: web:\${TAG}
    env_file: ../common/app.env
    volumes: ['./web.conf:/etc/web.conf:ro', './pages:/pages:ro']
`;
const FILES = {
  'deploy/web.conf': 'port 80\n',
  'deploy/pages/index.html': '<h1>Shop</h1>\n',
  'deploy/pages/de/index.html': '<h1>Laden</h1>\n',
  'deploy/compose.yaml': COMPOSE,
  'deploy/.env': 'TAG=1\n',
  'common/app.env': 'A=1\n',
};
const PASSWORD = 'PLANTED-token';
/** git spawns many processes per fetch, which is slow on a loaded machine. */
const WAIT_MS = 60_000;
vi.setConfig({ testTimeout: 3 * WAIT_MS });
const params = { stack: 'shop' };

const server = new GitServer();
const cluster = new FakeCluster(2);
let leader: TestApiServer;
let follower: TestApiServer;
let admin: Client;
let webhook: { path: string; secret: string };

beforeAll(async () => {
  cluster.first.streams = withAllImages;
  await server.start();
  server.login = `ann:${PASSWORD}`;
  server.commit(FILES, 'Open the shop');
  leader = await TestApiServer.start(cluster.first);
  follower = await TestApiServer.start(cluster.managers[1]!);
  admin = leader.client(await leader.bearer('admin'));
});

afterAll(async () => {
  await Promise.all([leader.stop(), follower.stop()]);
  server.stop();
});

const imageOf = () => cluster.first.view((tx) => tx.byName('service', 'shop_web')?.spec.task.container.image);
const gitStatus = async () => (await admin.call('getStackGit', { params })).git!;
const failures = () =>
  cluster.first
    .historyAfter(0)
    .filter(({ record }) => record.type === 'event' && record.action === 'stack.gitFailed').length;
const callWebhook = (headers: Record<string, string>, body?: string, path = webhook.path) =>
  follower.request('POST', path, { headers, ...(body === undefined ? {} : { raw: body }) });
const signature = (body: string) =>
  `sha256=${createHmac('sha256', webhook.secret).update(body).digest('hex')}`;

test('rejects an unreadable repository with a remedy and stores nothing', async () => {
  const body = { address: server.address(), paths: ['deploy'] };
  await expect(admin.call('deployStackGit', { params, body })).rejects.toThrow(
    /requires authentication, or the repository does not exist: store user:token/,
  );
  await expect(
    admin.call('deployStackGit', { params, body: { ...body, secret: 'repo' } }),
  ).rejects.toMatchObject({ code: 'failed_precondition', fields: [{ path: 'secret' }] });
  await expect(admin.call('getStack', { params })).rejects.toMatchObject({ code: 'not_found' });
});

test('deploys a stack from a commit, with the files that it references', async () => {
  const data = Buffer.from(`ann:${PASSWORD}\n`).toString('base64');
  await admin.call('createSecret', { body: { name: 'repo', data } });
  const repository = { address: server.address(), paths: ['deploy'], secret: 'repo' };
  const plan = await admin.call('planStackGit', { params, body: repository });
  expect(plan).toMatchObject({ blockers: [], warnings: [] });
  expect(plan.actions.map(({ op, name }) => `${op} ${name}`)).toContain('create shop_web');
  const deployed = await admin.call('deployStackGit', { params, body: { ...repository, webhook: true } });
  webhook = deployed.webhook!;
  expect(deployed.item).toMatchObject({
    paths: ['deploy/compose.yaml'],
    commit: { subject: 'Open the shop' },
    webhook: { path: '/api/v1/stacks/shop/git/webhook' },
    isReplaced: false,
  });
  const { image, env, configs } = cluster.first.view(
    (tx) => tx.byName('service', 'shop_web')!.spec.task.container,
  );
  expect([image, env]).toEqual(['web:1', ['A=1']]);
  expect(configs?.map(({ file }) => file.name).sort()).toEqual([
    '/etc/web.conf',
    '/pages/de/index.html',
    '/pages/index.html',
  ]);
});

test('a signed webhook call to any manager deploys the next commit and records its subject', async () => {
  const id = server.commit({ 'deploy/.env': 'TAG=2\n' }, 'Sell tea');
  const body = 'payload=%7B%22ref%22%3A%22refs%2Fheads%2Fmain%22%7D';
  const response = await callWebhook({ 'x-hub-signature-256': signature(body) }, body);
  expect([response.status, response.text]).toEqual([202, '']);
  await until('the commit is deployed', () => imageOf() === 'web:2', WAIT_MS);
  expect(await admin.call('getStack', { params })).toMatchObject({
    revision: 2,
    message: `commit ${id.slice(0, 7)}: Sell tea`,
    git: { commit: { id, subject: 'Sell tea' } },
  });
});

test('returns the same error for every invalid webhook secret, and limits the body size', async () => {
  const other = webhook.path.replace('shop', 'other');
  const responses = await Promise.all([
    callWebhook({}),
    callWebhook({ 'x-gitlab-token': 'wrong' }),
    callWebhook({ 'x-gitlab-token': webhook.secret }, '', other),
    callWebhook({ 'x-hub-signature-256': signature('{}') }, '{"a":1}'),
    callWebhook({ 'x-hub-signature-256': signature('{}') }, '{}', other),
  ]);
  expect(responses.map(({ status }) => status)).toEqual([403, 403, 403, 403, 403]);
  expect(new Set(responses.map((response) => leader.problem(response).detail)).size).toBe(1);
  const push = 'x'.repeat(25_000_000);
  expect((await callWebhook({ 'x-hub-signature-256': signature(push) }, push)).status).toBe(202);
  const large = 'x'.repeat(25 * 1024 * 1024 + 1);
  expect((await callWebhook({ 'x-hub-signature-256': signature(large) }, large)).status).toBe(413);
});

test('each use of the secret is audited with its host, and polls without a new commit only once', async () => {
  const uses = () =>
    cluster.first
      .historyAfter(0)
      .flatMap(({ record }) => (record.type === 'audit' && record.action === 'secret.use' ? [record] : []));
  const polledAt = async () => (await gitStatus()).lastPollAtMs;
  for (let poll = 0; poll < 2; poll += 1) {
    const before = await polledAt();
    await callWebhook({ 'x-gitlab-token': webhook.secret });
    await until('the poll has ended', async () => (await polledAt()) !== before, WAIT_MS);
  }
  const missing = { address: server.address('missing'), secret: 'repo' };
  await expect(admin.call('planStackGit', { params, body: missing })).rejects.toThrow('repository not found');
  const sent = `sent to 127.0.0.1:${String(server.port)} (${server.address()}) to`;
  expect(uses().map(({ target, outcome, detail }) => `${target.name} ${outcome} ${detail}`)).toEqual([
    `repo ok ${sent} plan stack shop`,
    `repo ok ${sent} deploy stack shop`,
    `repo ok ${sent} poll stack shop`,
    `repo ok ${sent} poll stack shop`,
    expect.stringMatching(
      /^repo failed sent to 127\.0\.0\.1:\d+ .*missing\.git\) to plan stack shop; failed: /,
    ),
  ]);
});

test('a secret with the label skep.git-hosts is sent only to those hosts', async () => {
  const data = Buffer.from(`ann:${PASSWORD}`).toString('base64');
  const labels = { 'skep.git-hosts': `git.example, 127.0.0.1:${String(server.port)}` };
  await admin.call('createSecret', { body: { name: 'tied', data, labels } });
  const plan = (address: string) =>
    admin.call('planStackGit', { params, body: { address, paths: ['deploy'], secret: 'tied' } });
  await expect(plan(server.address().replace('127.0.0.1', 'localhost'))).rejects.toThrow('may not be sent');
  expect((await plan(server.address())).blockers).toEqual([]);
});

test('a git server on the loopback needs host.network, unless restrictLoopback is off', async () => {
  const deployer = leader.client(await leader.bearer('deployer'));
  const plan = (address = server.address()) =>
    deployer.call('planStackGit', { params, body: { address, paths: ['deploy'], secret: 'repo' } });
  await plan();
  await admin.call('patchCluster', { body: { restrictLoopback: true } });
  const requests = server.requests.length;
  const port = String(server.port);
  for (const host of ['127.0.0.1', 'localhost', '127.1', '0x7f000001', '0.0.0.0', '[::ffff:127.0.0.1]']) {
    await expect(plan(`http://${host}:${port}/shop.git`)).rejects.toThrow(
      'requires the permission host.network',
    );
  }
  const overSsh = { address: `ssh://2130706433:${port}/shop.git` };
  await expect(deployer.call('planStackGit', { params, body: overSsh })).rejects.toThrow('host.network');
  expect(server.requests).toHaveLength(requests);
  // An administrator chose this stack's address.
  await deployer.call('lookAtStackGit', { params });
  await admin.call('patchCluster', { body: { deployerPermissions: ['host.network'] } });
  await plan();
});

test('reports an invalid commit once and recovers with the next valid one', async () => {
  server.commit({ 'deploy/compose.yaml': 'services:\n  web: {imag: web}\n' }, 'Break the shop');
  await callWebhook({ 'x-gitlab-token': webhook.secret }, '{}');
  await until('the error is shown', async () => (await gitStatus()).error !== undefined, WAIT_MS);
  expect((await gitStatus()).error?.message).toMatch(/^deploy\/compose\.yaml:2:\d+: /);
  await expect(admin.call('lookAtStackGit', { params })).rejects.toThrow(/^deploy\/compose\.yaml:2/);
  expect([failures(), imageOf()]).toEqual([1, 'web:2']);
  const failed = await admin.call('listDeployments', { query: { ...params, state: 'failed' } });
  expect(failed.items).toMatchObject([{ trigger: 'git', commit: { subject: 'Break the shop' }, phases: [] }]);
  expect((await gitStatus()).deployment?.failure?.message).toMatch(/^deploy\/compose\.yaml:2/);
  server.commit({ 'deploy/compose.yaml': COMPOSE, 'deploy/.env': 'TAG=3\n' }, 'Mend it');
  await callWebhook({ authorization: `Bearer ${webhook.secret}` });
  await until('the good commit is deployed', () => imageOf() === 'web:3', WAIT_MS);
  expect((await gitStatus()).error).toBeUndefined();
});

test('a manual deploy stays in place until the next explicit sync', async () => {
  const body = { source: 'services:\n  web: {image: "web:mine"}\n' };
  expect((await admin.call('planStack', { params, body })).warnings).toMatchObject([{ code: 'follows_git' }]);
  expect((await admin.call('deployStack', { params, body })).warnings?.[0]).toMatch(
    /the next commit will overwrite this deploy/,
  );
  expect(await gitStatus()).toMatchObject({ isReplaced: true, commit: { subject: 'Mend it' } });
  expect((await admin.call('lookAtStackGit', { params })).item.isReplaced).toBe(false);
  expect(imageOf()).toBe('web:3');
});

test('validates setting changes and deploys with the permissions of the last editor', async () => {
  const wrong = { ref: 'nowhere' };
  await expect(admin.call('updateStackGit', { params, body: wrong })).rejects.toThrow(
    /no branch or tag nowhere/,
  );
  expect((await gitStatus()).ref).toBeUndefined();
  const temporary = leader.client(await leader.bearer('deployer'));
  const { item } = await temporary.call('updateStackGit', { params, body: { pollIntervalMs: 60_000 } });
  expect(item).toMatchObject({ pollIntervalMs: 60_000, nextPollAtMs: item.lastPollAtMs! + 60_000 });
  const token = cluster.first.view((tx) => tx.list('apiToken').find(({ name }) => name === item.setBy)!);
  await leader.local().call('removeToken', { params: { token: token.id } });
  server.commit({ 'deploy/.env': 'TAG=4\n' }, 'Too late');
  await callWebhook({ authorization: `Bearer ${webhook.secret}` });
  await until('the sync reports an error', async () => (await gitStatus()).error !== undefined, WAIT_MS);
  expect((await gitStatus()).error?.message).toMatch(/invalid API token/);
  expect(imageOf()).toBe('web:3');
});

test('unlinking the repository leaves the stack running, and no secret was logged', async () => {
  await admin.call('removeStackGit', { params });
  expect((await admin.call('getStackGit', { params })).git).toBeNull();
  expect((await callWebhook({ authorization: `Bearer ${webhook.secret}` })).status).toBe(403);
  expect(imageOf()).toBe('web:3');
  const recorded = [
    ...leader.logLines,
    ...follower.logLines,
    JSON.stringify(cluster.first.historyAfter(0)),
  ].join();
  expect(recorded).toContain('Sell tea');
  expect([PASSWORD, webhook.secret].filter((secret) => recorded.includes(secret))).toEqual([]);
});

test('a plan warns that images are not built only if builds are off', async () => {
  const built = await new GitServer().start();
  onTestFinished(() => built.stop());
  const outcomeOf = async (build: object | null) => {
    const body = { address: built.address(), build };
    const { blockers, warnings } = await admin.call('planStackGit', { params: { stack: 'built' }, body });
    return [blockers.length, warnings.map(({ message }) => message)];
  };
  built.commit({ 'compose.yaml': 'services: { web: { build: . } }', Dockerfile: 'FROM scratch' });
  expect(await outcomeOf(null)).toEqual([0, [expect.stringContaining('builds no images')]]);
  expect(await outcomeOf({})).toEqual([0, [expect.stringContaining('will build web')]]);
  built.commit({ 'compose.yaml': 'services: { web: { build: ., command: "${UNSET:?}" } }' });
  expect(await outcomeOf({})).toEqual([1, []]);
});

/** Commits files to a repository named after a new stack, and returns the request that deploys it. */
function newStack(stack: string, files: Record<string, string>) {
  server.login = undefined;
  server.commit(files, 'First', stack);
  return { params: { stack }, body: { address: server.address(stack) } };
}

test('variableChanges keeps the other variables, and variables replaces them', async () => {
  const { params, body } = newStack('vars', {
    'compose.yaml': 'services: { web: { image: "web:${A:-a}${B:-b}${C:-c}" } }',
  });
  const image = () => cluster.first.view((tx) => tx.byName('service', 'vars_web')?.spec.task.container.image);
  const change = (variableChanges: Record<string, string | null>) =>
    admin.call('updateStackGit', { params, body: { variableChanges } });
  await admin.call('deployStackGit', { params, body: { ...body, variables: { A: '1', B: '2', C: '3' } } });
  await Promise.all([change({ A: '4' }), change({ B: null })]);
  expect(image()).toBe('web:4b3');
  const repeated = { params, body: { ...body, variableChanges: { B: '5' } } };
  expect(JSON.stringify(await admin.call('planStackGit', repeated))).toContain('web:453');
  await admin.call('deployStackGit', repeated);
  expect(image()).toBe('web:453');
  await admin.call('updateStackGit', { params, body: { variables: { A: '6' } } });
  expect(image()).toBe('web:6bc');
  await admin.call('deployStackGit', { params, body });
  expect(image()).toBe('web:abc');
});

test('a sync without a new commit reports drift, and a reset reverts it', async () => {
  const { params, body } = newStack('drift', {
    'compose.yaml': 'services: { db: { image: db }, web: { image: web } }',
  });
  const drift = async () => (await admin.call('syncStackGit', { params })).drift;
  await admin.call('deployStackGit', { params, body });
  await admin.call('removeService', { params: { service: 'drift_db' } });
  await admin.call('scaleService', { params: { service: 'drift_web' }, body: { replicas: 3 } });
  expect(await drift()).toMatchObject([
    { name: 'drift_db', op: 'create' },
    { name: 'drift_web', drift: [{ path: 'mode.replicas' }] },
  ]);
  await admin.call('syncStackGit', { params, body: { reset: true } });
  expect(await drift()).toBeUndefined();
  await expect(admin.call('syncStackGit', { params, body: { rebuild: true } })).rejects.toThrow(
    'its builds are off',
  );
});

test.each([
  ['volumes: ["./data:/data:ro"]', ''],
  ['volumes: ["./data/large:/large:ro"]', ''],
  ['configs: [large]', 'configs: { large: { file: data/large } }'],
  ['secrets: [large]', 'secrets: { large: { file: data/large } }'],
])('rejects a Git LFS pointer in %s', async (use, definition) => {
  const request = newStack('lfs', {
    'compose.yaml': `services: { web: { image: web, ${use} } }\n${definition}`,
    'data/large': `version https://git-lfs.github.com/spec/v1\noid sha256:${'a'.repeat(64)}\nsize 12345\n`,
  });
  await expect(admin.call('deployStackGit', request)).rejects.toThrow('data/large is stored in Git LFS');
});
