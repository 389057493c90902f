import { createHmac } from 'node:crypto';

import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';

import type { Client } from '@skep/contract';
import type { StreamRequest } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';
import { SESSION_LEVEL, SESSION_LEVEL_LABEL, type HistoryRecord } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer, sendOverSocket, type RequestOptions, type TestResponse } from './test-api-server.ts';

const REPOSITORY = 'registry.example/team/app';

const cluster = new FakeCluster(2);
let leader: TestApiServer;
let follower: TestApiServer;
let api: Client;
/** The digest of each tag, or the error of the registry. */
let tags: Record<string, string | SwarmError>;
let resolved: string[];
let params: { readonly service: string };
let webhook: { readonly path: string; readonly secret: string };
let count = 0;

function respond(request: StreamRequest): FakeStream {
  const stream = new FakeStream();
  const question =
    request.kind === 'host' && request.open.kind === 'host' ? request.open.question : undefined;
  const tag = question?.ask === 'resolveImage' ? question.image.slice(REPOSITORY.length + 1) : '';
  resolved.push(...(tag === '' ? [] : [tag]));
  const digest = tags[tag] ?? new SwarmError('not_found', 'manifest unknown');
  if (typeof digest === 'string') {
    stream.emit({ type: 'output', channel: 'stdout', data: Buffer.from(JSON.stringify({ digest })) });
    stream.end();
  } else {
    stream.end(new SwarmError('unavailable', digest.message, { details: { code: digest.code } }));
  }
  return stream;
}

beforeAll(async () => {
  leader = await TestApiServer.start(cluster.managers[0]!);
  follower = await TestApiServer.start(cluster.managers[1]!);
  api = leader.local();
  cluster.first.streams = respond;
  cluster.commit((tx) =>
    tx.create('node', {
      id: 'worker',
      spec: { name: 'worker', role: 'worker', availability: 'active' },
      status: { state: 'ready', addr: '127.0.0.1' },
      description: {
        hostname: 'worker',
        platform: { architecture: 'x86_64', os: 'linux' },
        resources: { nanoCpus: 1, memoryBytes: 1 },
        engine: { version: '0.3.0', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } },
      },
    }),
  );
});

afterAll(() => Promise.all([leader.stop(), follower.stop()]));

async function createService(name: string, image = `${REPOSITORY}:1@sha256:a`): Promise<void> {
  await api.call('createService', {
    body: { name, task: { container: { image } }, mode: { type: 'global' } },
  });
}

beforeEach(async () => {
  tags = { '1': 'sha256:b' };
  resolved = [];
  params = { service: `web${String((count += 1))}` };
  await createService(params.service);
  ({ webhook } = await api.call('createServiceWebhook', { params }));
});

const bearer = (): Record<string, string> => ({ authorization: `Bearer ${webhook.secret}` });
/** Calls the webhook through the follower. */
const call = (query = '', options: RequestOptions = { headers: bearer() }): Promise<TestResponse> =>
  follower.request('POST', webhook.path + query, options);
const history = (): HistoryRecord[] => cluster.first.historyAfter(0).map(({ record }) => record);

test('concurrent calls start one update, which is audited and recorded with its cause', async () => {
  const image = `${REPOSITORY}:1@sha256:b`;
  const responses = await Promise.all([call(), call(), call()]);
  const results = responses.map(({ json }) => (json as { result: string }).result);
  expect(results.toSorted()).toEqual(['unchanged', 'unchanged', 'updated']);
  expect(responses[0].json).toMatchObject({ ...params, image, updateState: 'updating' });
  const name = `webhook:${params.service}`;
  const actor = { name, from: '127.0.0.1', via: 'api' };
  expect(
    history().filter((record) => record.type !== 'event' && 'actor' in record && record.actor.name === name),
  ).toMatchObject([
    { type: 'serviceRevision', actor, message: 'redeploy webhook' },
    { type: 'audit', actor, action: 'service.redeploy', detail: expect.stringContaining(image) as string },
  ]);
});

test('deploys another tag of the same repository only', async () => {
  tags['2'] = 'sha256:c';
  for (const query of ['?tag=other/app:2', '?tag=2@sha256:c', '?tag=', '?tag=1&tag=2', '?image=other']) {
    expect((await call(query)).status, query).toBe(400);
  }
  expect(resolved).toEqual([]);
  expect((await call('?tag=2')).json).toMatchObject({ result: 'updated', image: `${REPOSITORY}:2@sha256:c` });
});

test('accepts a signature, but not with a tag that it does not cover', async () => {
  const raw = '{"action":"published"}';
  const headers = {
    'x-hub-signature-256': `sha256=${createHmac('sha256', webhook.secret).update(raw).digest('hex')}`,
  };
  expect((await call('', { raw: `${raw} `, headers })).status).toBe(403);
  expect((await call('?tag=2', { raw, headers })).text).toMatch(/signature does not cover the tag/);
  expect((await call('', { raw, headers })).json).toMatchObject({ result: 'updated' });
});

test('accepts a signature on the local socket, to which a reverse proxy can forward', async () => {
  const body = '{"action":"published"}';
  const headers = { 'x-gitea-signature': createHmac('sha256', webhook.secret).update(body).digest('hex') };
  const request = { method: 'POST', path: webhook.path, headers, body };
  expect((await sendOverSocket(follower.config.socketPath, request)).status).toBe(200);
});

test('the secret ends with a rotation, the removal of the webhook, or the service', async () => {
  expect((await call('', {})).status).toBe(403);
  const rotated = await api.call('rotateServiceWebhook', { params });
  expect((await call()).status).toBe(403);
  ({ webhook } = rotated);
  expect((await call()).status).toBe(200);
  await api.call('removeServiceWebhook', { params });
  expect((await call()).status).toBe(403);
  await expect(api.call('getServiceWebhook', { params })).rejects.toThrow(/has no webhook; to create one/);
  ({ webhook } = await api.call('createServiceWebhook', { params }));
  await api.call('removeService', { params });
  await createService(params.service);
  expect((await call()).status).toBe(403);
});

test('no read, log line or history record contains the secret', async () => {
  await call();
  const reads = [await api.call('getServiceWebhook', { params }), await api.call('getService', { params })];
  expect(reads[0]).toMatchObject({ path: webhook.path });
  expect(JSON.stringify([reads, history(), leader.logLines, follower.logLines])).not.toContain(
    webhook.secret,
  );
});

test('stops working with its owner, until a rotation takes it over', async () => {
  const { token, item } = await api.call('createToken', { body: { name: 'ci', role: 'deployer', days: 1 } });
  ({ webhook } = await leader
    .client({ authorization: `Bearer ${token}` })
    .call('rotateServiceWebhook', { params }));
  await api.call('removeToken', { params: { token: item.id } });
  const denied = await call();
  expect([denied.status, resolved]).toEqual([403, []]);
  expect(denied.text).toMatch(/token:ci, can no longer deploy/);
  expect(history().at(-1)).toMatchObject({ action: 'service.redeploy', outcome: 'denied' });
  ({ webhook } = await api.call('rotateServiceWebhook', { params }));
  expect((await call()).status).toBe(200);
});

test('survives a stack deploy, which keeps the digest until the definition changes', async () => {
  const deploy = async (extra = ''): Promise<string> => {
    const source = `services:\n  web:\n    image: ${REPOSITORY}:1\n${extra}`;
    await api.call('deployStack', { params: { stack: 'shop' }, body: { source } });
    return (await api.call('getService', { params: { service: 'shop_web' } })).spec.task.container.image;
  };
  await deploy();
  ({ webhook } = await api.call('createServiceWebhook', { params: { service: 'shop_web' } }));
  await call();
  expect(await deploy()).toBe(`${REPOSITORY}:1@sha256:b`);
  const source = `services:\n  web:\n    image: ${REPOSITORY}:1\n`;
  const { plan } = await api.call('deployStack', { params: { stack: 'shop' }, body: { source } });
  expect(plan.actions).toContainEqual(
    expect.objectContaining({
      op: 'keep',
      drift: [expect.objectContaining({ path: 'task.container.image' })],
    }),
  );
  expect(await deploy('    user: ada\n')).toBe(`${REPOSITORY}:1`);
  expect((await call()).json).toMatchObject({ result: 'updated' });
  await api.call('removeStack', { params: { stack: 'shop' } });
  expect(cluster.first.view((tx) => tx.list('serviceWebhook')).map(({ secret }) => secret)).not.toContain(
    webhook.secret,
  );
});

test('deploys the latest local build without a registry', async () => {
  await api.call('patchService', { params, query: {}, body: { task: { container: { image: 'built' } } } });
  const image = {
    id: 'sha256:i',
    manifest: 'sha256:m',
    names: ['docker.io/library/built:latest'],
    digests: [],
  };
  const images = [{ ...image, platform: 'linux/amd64', sizeBytes: 1 }];
  cluster.first.imageIndex.record('worker', { t: 'images', port: 7946, images });
  expect((await call()).json).toMatchObject({ result: 'updated', image: 'built:latest@sha256:m' });
  expect(resolved).toEqual([]);
});

const notify = (action: string, target: object): Promise<TestResponse> =>
  call('', {
    headers: { ...bearer(), 'content-type': 'application/vnd.docker.distribution.events.v1+json' },
    body: { events: [{ action, target: { repository: 'team/app', tag: '1', ...target } }] },
  });

test('a registry notification counts only if it reports a push of the tag', async () => {
  for (const [action, target] of [
    ['pull', {}],
    ['push', { tag: '2' }],
    ['push', { repository: 'app' }],
  ] as const) {
    expect((await notify(action, target)).json).toMatchObject({ result: 'ignored' });
  }
  expect(resolved).toEqual([]);
  expect((await notify('push', {})).json).toMatchObject({ result: 'updated' });
});

test('a digest that was rolled back fails a CI job, but not a notification', async () => {
  await call();
  await api.call('rollbackService', { params, query: {}, body: {} });
  const rejected = await call();
  expect([rejected.status, rejected.text]).toEqual([
    412,
    expect.stringContaining('was rolled back; push a new image'),
  ]);
  expect((await notify('push', {})).json).toMatchObject({
    result: 'ignored',
    image: `${REPOSITORY}:1@sha256:a`,
  });
});

test('reports the errors of the registry', async () => {
  expect(await call('?tag=9')).toMatchObject({
    status: 404,
    text: expect.stringContaining(`${REPOSITORY}:9`) as string,
  });
  tags['1'] = new SwarmError('unauthenticated', 'authentication required');
  expect(await call()).toMatchObject({
    status: 412,
    text: expect.stringContaining('swarm registry login') as string,
  });
});

test('limits the calls per service', async () => {
  // The window is a calendar minute, so these calls span at most two.
  const responses = await Promise.all(Array.from({ length: 61 }, () => call()));
  const limited = responses.find(({ status }) => status === 429);
  expect(Number(limited?.headers.get('retry-after'))).toBeGreaterThan(0);
});
