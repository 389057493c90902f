import { generateKeyPairSync } from 'node:crypto';

import { SwarmError } from '@skep/kernel';
import { imagesOf } from '@skep/model';
import { imageDigestOf, withTagDigests } from '@skep/orchestrator';
import { credentialsFor } from '@skep/orchestrator/features/images/credentials';
import { deferredDefaultsOf } from '@skep/orchestrator/features/services/deferred-defaults';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { FakeStream } from './fake-stream.ts';
import { ProjectFixture } from './project-fixture.ts';

const fixture = new ProjectFixture();
const IMAGE = 'registry.test/private:1';
const DIGEST = `sha256:${'1'.repeat(64)}`;
const credentials = { username: 'ada', password: 'secret' };
let isReachable = true;

beforeAll(async () => {
  await fixture.start(['red', 'blue', 'green', 'signed']);
  const { first } = fixture.cluster;
  first.logins.credentialsOf = (serviceId, image, project) =>
    Promise.resolve(
      first
        .view((tx) => credentialsFor(tx, { serviceId, image, project }))
        .flatMap((each) => each.credentials ?? []),
    );
  const open = first.streams;
  first.streams = (request) => {
    const question =
      request.kind === 'host' && request.open.kind === 'host' ? request.open.question : undefined;
    if (question?.ask !== 'resolveImage') {
      return open(request);
    }
    const stream = new FakeStream();
    const isKnown = question.image.startsWith('registry.test/private');
    const code = !isReachable
      ? 'unavailable'
      : !isKnown
        ? 'not_found'
        : question.logins.length === 0
          ? 'unauthenticated'
          : undefined;
    if (code === undefined) {
      stream.emit({
        type: 'output',
        channel: 'stdout',
        data: Buffer.from(JSON.stringify({ digest: DIGEST })),
      });
    }
    stream.end(code && new SwarmError('unavailable', code, { details: { code } }));
    return stream;
  };
  const names = { names: [IMAGE], digests: [`registry.test/private@${DIGEST}`] };
  const image = { id: `sha256:${'a'.repeat(64)}`, manifest: DIGEST, platform: 'linux/amd64', sizeBytes: 1 };
  first.imageIndex.record('one', { t: 'images', images: [{ ...image, ...names }] });
  await login();
});
afterAll(() => fixture.stop());

const login = (projects?: string[]): Promise<unknown> =>
  fixture.root('default').call('createRegistryLogin', {
    body: { registry: 'registry.test', credentials, ...(projects && { projects }) },
  });

function create(project: string, name: string, image = IMAGE, more = {}) {
  const body = {
    name,
    task: { container: { image } },
    mode: { type: 'replicated', replicas: 1 },
    ...more,
  } as const;
  return fixture.root(project).call('createService', { body });
}

test('a project cannot run an image that a node has, by name, digest or ID', async () => {
  await create('default', 'own');
  await expect(create('red', 'app')).rejects.toThrow('swarm registry login --share-with red registry.test');
  for (const image of [`nginx@${DIGEST}`, 'a'.repeat(12)]) {
    await expect(create('red', 'app', image), image).rejects.toThrow('project red has no access');
  }
  const body = { source: `services: {a: {image: "${IMAGE}"}}` };
  const plan = await fixture.root('red').call('planStack', { params: { stack: 's' }, body });
  expect(plan.blockers.map(({ message }) => message).join()).toContain('project red has no access');
  await expect(fixture.root('red').call('deployStack', { params: { stack: 's' }, body })).rejects.toThrow(
    'no access',
  );
});

test('the access is checked once, and again after the sharing has ended', async () => {
  await login(['red']);
  await create('red', 'app');
  isReachable = false;
  await create('red', 'second', 'registry.test/private:2');
  await expect(create('blue', 'app')).rejects.toThrow('must confirm it once');
  await login([]);
  await fixture
    .root('red')
    .call('patchService', { params: { service: 'app' }, body: { labels: { a: 'b' } } });
  isReachable = true;
  await expect(create('red', 'third')).rejects.toThrow('denied it');
});

test('an image that no node has yet needs the confirmation too', async () => {
  const image = 'other.test/later:1';
  await expect(create('blue', 'later', image)).rejects.toThrow('must confirm it once');
  isReachable = false;
  await expect(create('blue', 'later', image)).rejects.toThrow('must confirm it once');
  isReachable = true;
  await expect(create('blue', 'later', 'b'.repeat(12))).rejects.toThrow('by its name');
});

test('credentials that are sent with a service count', async () => {
  await create('blue', 'app', IMAGE, { registryLogin: credentials });
});

test('a stored service keeps the credentials of the cluster until its next deploy', async () => {
  const { item } = await create('green', 'old', 'nginx');
  const spec = { ...item.spec, task: { container: { image: IMAGE } } };
  const logins = (): number =>
    fixture.cluster.first.view((tx) => credentialsFor(tx, { serviceId: item.id, image: IMAGE })).length;
  expect(logins()).toBe(0);
  fixture.cluster.commit((tx) => tx.patch('service', item.id, { spec, hasSafeDefaults: undefined }));
  expect(logins()).toBe(1);
  expect(fixture.cluster.first.view((tx) => deferredDefaultsOf(tx, tx.get('service', item.id)!))).toContain(
    'imageAccess',
  );

  const patch = (body: object) =>
    fixture.root('green').call('patchService', { params: { service: 'old' }, body: { ...body } });
  await patch({ mode: { replicas: 2 } });
  await expect(patch({ labels: { a: 'b' } })).rejects.toThrow('project green has no access');
});

test('signing keys pin a service that never ran, its image mounts and its pre_start steps', async () => {
  const [image = '', mount = '', step = ''] = ['a', 'b', 'c'].map((tag) => `registry.test/private:${tag}`);
  const container = {
    image,
    imageMounts: [{ image: mount, target: '/mount' }],
    hooks: { preStart: [{ image: step, command: ['true'] }] },
  };
  await login(['signed']);
  const { item } = await create('signed', 'app', image, { task: { container } });
  const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const quota = { signingKeys: [publicKey.export({ type: 'spki', format: 'pem' }).toString()] };
  const setKeys = () =>
    fixture.root('default').call('setProjectQuota', { params: { project: 'signed' }, body: { quota } });
  await setKeys();
  await fixture.root('signed').call('restartService', { params: { service: 'app' } });
  fixture.cluster.first.view((tx) => {
    const service = tx.get('service', item.id)!;
    expect(imageDigestOf(service)).toBe(DIGEST);
    expect(imagesOf(withTagDigests(tx, service, service.spec.task.container)).slice(1)).toEqual([
      `${mount}@${DIGEST}`,
      `${step}@${DIGEST}`,
    ]);
  });

  fixture.cluster.commit((tx) => {
    const { spec } = tx.get('service', item.id)!;
    tx.patch('service', item.id, { spec: { ...spec, task: { container: { image: 'other.test/gone:1' } } } });
  });
  await expect(setKeys()).rejects.toThrow('signing keys need a digest for the image other.test/gone:1');
});
