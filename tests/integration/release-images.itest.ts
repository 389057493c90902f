import { expect, test, vi } from 'vitest';

import { sha256Hex } from '@skep/kernel';
import { waitUntil } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });
vi.setConfig({ testTimeout: 120_000 });

const WAIT = { timeoutMs: 40_000, everyMs: 200 };
const FAST = '--stop-grace-period 100ms --restart-delay 200ms --update-monitor 1s --rollback-monitor 100ms';
const COMMAND = ['sh', '-c', '[ "$VERSION" != broken ] && exec sleep 1000'];

const imageOf = (name: string, tag = '1'): string =>
  `${fixture.image.split('/')[0] ?? ''}/team/${name}:${tag}`;

async function build(host: string, image: string, version: string): Promise<void> {
  const id = await fixture.dockerOk(host, 'create', '--env', `VERSION=${version}`, fixture.image, 'true');
  await fixture.dockerOk(host, 'commit', id, image);
  await fixture.dockerOk(host, 'rm', id);
}

/** Moves a tag in the registry, without the knowledge of the nodes. */
async function push(image: string, version: string): Promise<void> {
  const staged = imageOf('staged', version);
  await build('h2', staged, version);
  await fixture.dockerOk('h2', 'push', staged);
  await fixture.dockerOk('h2', 'image', 'rm', staged);
  const flags = ['--src-tls-verify=false', '--dest-tls-verify=false'];
  const copied = await fixture.client('skopeo', 'copy', ...flags, `docker://${staged}`, `docker://${image}`);
  expect(copied, copied.stderr).toMatchObject({ exitCode: 0 });
}

const create = (name: string, flags: string): Promise<string> =>
  fixture.swarmOk('h1', `service create --name ${name} ${FAST} ${flags}`, imageOf(name), ...COMMAND);

async function versionsOf(name: string): Promise<string> {
  const versions: string[] = [];
  for (const host of ['h1', 'h2']) {
    const ids = await fixture.dockerOk(host, `ps -q --filter name=${name}`);
    for (const id of ids.split('\n').filter(Boolean)) {
      versions.push(/VERSION=(\w+)/.exec((await fixture.docker(host, 'inspect', id)).stdout)?.[1] ?? '');
    }
  }
  return versions.sort().join(' ');
}

const waitFor = (name: string, versions: string): Promise<unknown> =>
  waitUntil(`${name} runs ${versions}`, async () => (await versionsOf(name)) === versions, WAIT);

const inspect = (name: string, field: string): Promise<string> =>
  fixture.dockerOk('h1', `service inspect --format {{${field}}} ${name}`);

test('a revision keeps one digest, also if its tag is pushed after the deploy', async () => {
  await create('late', '--detach');
  await push(imageOf('late'), 'a');
  await waitFor('late', 'a');
  await push(imageOf('late'), 'b');
  await fixture.swarmOk('h1', 'service scale late=3');
  expect(await versionsOf('late')).toBe('a a a');
  expect(await fixture.swarmOk('h1', 'run late env')).toContain('VERSION=a');

  await fixture.swarmOk('h1', 'service restart late');
  await waitFor('late', 'b b b');
  await fixture.swarmOk('h1', 'service rollback late');
  await waitFor('late', 'a a a');
  expect(await inspect('late', '.Spec.TaskTemplate.ContainerSpec.Image')).toBe(imageOf('late'));
});

test('a multi-platform image gets the digest of its index on every node', async () => {
  await push(imageOf('multi'), 'multi');
  const url = `http://${imageOf('multi').replace('/', '/v2/').replace(/:1$/, '/manifests/1')}`;
  const { stdout: manifest } = await fixture.client(
    'skopeo',
    'inspect',
    '--raw',
    '--tls-verify=false',
    `docker://${imageOf('multi')}`,
  );
  const digestOf = (text: string): string => `sha256:${sha256Hex(Buffer.from(text))}`;
  const manifests = ['amd64', 'arm64'].map((architecture) => ({
    mediaType: (JSON.parse(manifest) as { mediaType: string }).mediaType,
    digest: digestOf(manifest),
    size: manifest.length,
    platform: { os: 'linux', architecture },
  }));
  const mediaType = 'application/vnd.oci.image.index.v1+json';
  const index = JSON.stringify({ schemaVersion: 2, mediaType, manifests });
  expect(
    await fixture.client('curl', '-sf', '-XPUT', '-H', `Content-Type: ${mediaType}`, '-d', index, url),
  ).toMatchObject({ exitCode: 0 });
  await create('multi', '--mode global');
  for (const host of ['h1', 'h2']) {
    expect(await fixture.dockerOk(host, 'ps --no-trunc --filter name=multi')).toContain(digestOf(index));
  }
});

test('a one-off task can be the first to resolve the tag', async () => {
  await push(imageOf('idle'), 'c');
  await create('idle', '--replicas 0');
  expect(await fixture.swarmOk('h1', 'run idle env')).toContain('VERSION=c');
});

test("a local build that hides the registry's image is reported, and a pull replaces it", async () => {
  await push(imageOf('hidden'), 'first');
  await create('hidden', '--constraint node.hostname==h1');
  await build('h1', imageOf('hidden', '2'), 'test');
  await push(imageOf('hidden', '2'), 'release');
  const update = await fixture.swarm('h1', `service update --image ${imageOf('hidden', '2')} hidden`);
  expect(update.stderr).toContain('the registry has another image with this tag');
  expect((await fixture.swarm('h1', 'service pull hidden')).stderr).toContain(
    'a local build also has the tag',
  );
  await waitFor('hidden', 'release');
});

test('without pinning, an automatic rollback still restores the digest that ran', async () => {
  await fixture.swarmOk('h1', 'update --pin-digests=false');
  await push(imageOf('auto'), 'good');
  await create('auto', '--update-failure-action rollback --constraint node.hostname==h1');
  await push(imageOf('auto'), 'broken');
  await fixture.dockerOk('h1', 'pull', imageOf('auto'));
  await fixture.swarm('h1', 'service restart auto');
  const isBack = async (): Promise<boolean> =>
    (await inspect('auto', '.UpdateStatus.State')) === 'rollback_completed';
  await waitUntil('the rollback completes', isBack, WAIT);
  expect(await versionsOf('auto')).toBe('good');
});

test('no prune removes the last copy of the image that a rollback restores', async () => {
  await push(imageOf('pruned'), 'kept');
  await create('pruned', '--constraint node.hostname==h1');
  const container = (await fixture.dockerOk('h1', 'ps -q --filter name=pruned')).trim();
  const image = (await fixture.dockerOk('h1', `inspect --format {{.Image}} ${container}`)).trim();
  await push(imageOf('pruned'), 'next');
  await fixture.swarmOk('h1', 'service pull pruned');
  await fixture.dockerOk('h1', 'rm', container);
  await fixture.dockerOk('h1', 'image prune --all --force');
  await fixture.swarmOk('h1', 'system prune --force');
  expect(await fixture.dockerOk('h1', 'image inspect', image)).toContain('VERSION=kept');
  await fixture.dockerOk('h1', 'image rm', image);
});
