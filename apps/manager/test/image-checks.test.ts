import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import type { Client } from '@skep/contract';
import type { StreamRequest } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';
import { SESSION_LEVEL, SESSION_LEVEL_LABEL } from '@skep/model';
import type { HostRequest } from '@skep/wire';

import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

type RegistryRequest = Extract<HostRequest, { ask: 'resolveImage' | 'imageTags' }>;

const TAGS = ['2.0.0', '1.4.2', '1.4.1', '1.3.0', 'latest'];
const NOT_FOUND = new SwarmError('not_found', 'manifest unknown');

let cluster: FakeCluster;
let server: TestApiServer;
let api: Client;
let requests: RegistryRequest[];
/** Returns the response of the registry, an error, or undefined for no response. */
let respond: (request: RegistryRequest) => unknown;

function registry({ ask, image }: RegistryRequest): unknown {
  if (ask === 'imageTags') {
    return image.endsWith('/app') ? { tags: TAGS, isTruncated: false } : NOT_FOUND;
  }
  return TAGS.some((tag) => image.endsWith(`app:${tag}`)) ? { digest: 'sha256:1' } : NOT_FOUND;
}

function streamOf(request: StreamRequest): FakeStream {
  const stream = new FakeStream();
  const question =
    request.kind === 'host' && request.open.kind === 'host' ? request.open.question : undefined;
  let response: unknown = { paths: [] };
  if (question?.ask === 'resolveImage' || question?.ask === 'imageTags') {
    requests.push(question);
    response = respond(question);
  }
  if (response instanceof SwarmError) {
    stream.end(new SwarmError('unavailable', response.message, { details: { code: response.code } }));
  } else if (response !== undefined) {
    stream.emit({ type: 'output', channel: 'stdout', data: Buffer.from(JSON.stringify(response)) });
    stream.end();
  }
  return stream;
}

beforeEach(async () => {
  cluster = new FakeCluster();
  cluster.first.streams = streamOf;
  server = await TestApiServer.start(cluster.first);
  api = server.local();
  requests = [];
  respond = registry;
  cluster.commit((tx) =>
    tx.create('node', {
      id: 'one',
      spec: { name: 'one', role: 'worker', availability: 'active' },
      status: { state: 'ready', addr: '127.0.0.1' },
      description: {
        hostname: 'one',
        platform: { architecture: 'x86_64', os: 'linux' },
        resources: { nanoCpus: 1, memoryBytes: 1 },
        engine: { version: '0.3.0', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } },
      },
    }),
  );
});

afterEach(() => server.stop());

const specOf = (image: string) => ({
  name: 'web',
  task: { container: { image } },
  mode: { type: 'replicated' as const, replicas: 0 },
});

async function warningsOf(image: string, { client = api, service = {} } = {}): Promise<string[]> {
  const plan = await client.call('createPlan', {
    body: { kind: 'service', ...service, spec: specOf(image) },
  });
  expect(plan.blockers).toEqual([]);
  return plan.warnings.flatMap(({ code, message }) => (code.startsWith('image_') ? [message] : []));
}

test.each([
  ['app:1.4.3', 'closest tags: 1.4.2, 1.4.1'],
  ['app:nightly', 'newest tags: 2.0.0, 1.4.2, 1.4.1'],
  [`app@sha256:${'1'.repeat(64)}`, 'check the digest'],
  ['other:1', 'check the name and tag, or store credentials if the repository is private'],
])('warns about the missing image %s, which can still be deployed', async (image, remedy) => {
  expect(await warningsOf(image)).toEqual([
    `web: the image ${image} was not found in its registry; ${remedy}`,
  ]);
  await api.call('createService', { body: specOf(image) });
  expect(await warningsOf(image, { service: { service: 'web' } })).toEqual([]);
});

test('looks up an image once, and not for viewers or if a node has it', async () => {
  const image = { id: 'sha256:1', manifest: 'sha256:m', digests: [], platform: 'linux/amd64', sizeBytes: 1 };
  const images = [{ ...image, names: ['docker.io/library/local:1'] }];
  cluster.first.imageIndex.record('one', { t: 'images', port: 7946, images });
  const client = server.client(await server.bearer('viewer'));
  const plans = [warningsOf('app:2.0.0'), warningsOf('app:2.0.0'), warningsOf('local:1')];
  expect(await Promise.all([...plans, warningsOf('app:9', { client })])).toEqual([[], [], [], []]);
  expect(requests.map((request) => request.image)).toEqual(['app:2.0.0']);
});

test('denied access is no verdict, and new credentials take effect at once', async () => {
  respond = (request) =>
    request.logins.length > 0 ? registry(request) : new SwarmError('unauthenticated', 'no');
  expect(await warningsOf('app:2.0.0')).toEqual([
    expect.stringContaining('could not be checked; the registry docker.io denied access'),
  ]);
  await expect(api.call('listImageTags', { params: { repository: 'app' } })).rejects.toMatchObject({
    code: 'failed_precondition',
  });
  const credentials = { username: 'ada', password: 'secret' };
  await api.call('createRegistryLogin', { body: { registry: 'docker.io', credentials } });
  vi.spyOn(cluster.first.logins, 'credentialsOf').mockResolvedValue([credentials]);
  expect(await warningsOf('app:2.0.0')).toEqual([]);
  expect((await api.call('listImageTags', { params: { repository: 'app' } })).tags).toEqual(TAGS);
});

test('limits the requests to a registry that does not respond, and still checks other registries', async () => {
  respond = (request) => (request.image.startsWith('example.com/') ? registry(request) : undefined);
  const plans = await Promise.all(['1', '2', '3', '4', '5', '6'].map((tag) => warningsOf(`app:${tag}`)));
  expect(plans.flat()).toEqual(Array(6).fill(expect.stringContaining('docker.io did not respond in time')));
  expect(requests).toHaveLength(4);
  const startMs = performance.now();
  expect(await warningsOf('app:7')).toEqual([expect.stringContaining('could not be checked')]);
  expect(performance.now() - startMs, 'only the first plans wait for 3 seconds').toBeLessThan(2_900);
  expect(await warningsOf('example.com/app:9')).toEqual([expect.stringContaining('was not found')]);
}, 10_000);

test('a stack plan checks neither the images that it builds nor those that it leaves as they are', async () => {
  const params = { stack: 's' };
  const service = (name: string, source: string) => `  ${name}: {${source}, deploy: {replicas: 0}}\n`;
  const source = `services:\n${service('drifted', 'image: "app:0.1"')}`;
  await api.call('deployStack', { params, body: { source } });
  const body = { task: { container: { image: 'app:2.0.0' } } };
  await api.call('patchService', { params: { service: 's_drifted' }, query: {}, body });
  const more = source + service('built', 'build: .') + service('typo', 'image: "app:1.3.1"');
  for (const variables of [{}, { STACK_IMAGES: `s-built@sha256:${'0'.repeat(64)}` }]) {
    const { warnings } = await api.call('planStack', { params, body: { source: more, variables } });
    expect(warnings.filter(({ code }) => code.startsWith('image_'))).toMatchObject([
      { code: 'image_not_found', message: expect.stringMatching(/^s_typo: .*1\.4\.1, 1\.3\.0$/) as string },
    ]);
  }
});

test('a plan with resolveImage never contacts no registry, and the next plan does', async () => {
  const remote: string[] = [];
  cluster.first.streams = (request) => {
    const question =
      request.kind === 'host' && request.open.kind === 'host' ? request.open.question : undefined;
    if (question !== undefined) {
      remote.push(question.ask);
    }
    const stream = new FakeStream();
    stream.end(NOT_FOUND);
    return stream;
  };
  const [params, source] = [{ stack: 's' }, 'services: {web: {image: "app:9"}}'];
  await api.call('planStack', { params, body: { source, resolveImage: 'never' } });
  expect(remote).toEqual([]);
  await api.call('planStack', { params, body: { source } });
  expect(remote).toEqual(expect.arrayContaining(['resolveImage']));
});

test('listing tags requires the permissions for deploying the image', async () => {
  await api.call('patchCluster', { body: { restrictLoopback: true } });
  const params = { repository: 'localhost:5000/app' };
  const operator = server.client(await server.bearer('operator'));
  const deployer = server.client(await server.bearer('deployer'));
  await expect(operator.call('listImageTags', { params: { repository: 'app' } })).rejects.toMatchObject({
    code: 'permission_denied',
  });
  await expect(deployer.call('listImageTags', { params })).rejects.toThrow('host.network');
  expect(requests).toEqual([]);
  await api.call('createService', { body: specOf('localhost:5000/app:1') });
  expect((await deployer.call('listImageTags', { params, query: { service: 'web' } })).tags).toEqual(TAGS);
});
