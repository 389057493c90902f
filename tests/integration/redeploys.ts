import { spawn, type ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, describe, expect, test } from 'vitest';

import { waitUntil } from '@skep/lab';

import type { LabFixture } from './lab-fixture.ts';

/** A registry that requires authentication. Its `registry.yml` and `access.log` are in `folder`. */
export interface PrivateRegistry {
  readonly folder: string;
  readonly host: () => string;
  /** Returns a Docker config directory with the credentials for a host. */
  readonly dockerConfig: (host: string) => string;
}

interface ServiceState {
  readonly spec: { readonly task: { readonly container: { readonly image: string } } };
  readonly imageDigests?: readonly { readonly digest: string }[];
  readonly updateStatus?: { readonly state: string };
  readonly redeploy?: { readonly watchedImage?: string; readonly watchError?: { readonly message: string } };
}

const WAIT = { timeoutMs: 60_000, everyMs: 200 };
const FAST_UPDATES = [
  ...['--update-failure-action', 'rollback', '--update-monitor', '1s', '--rollback-monitor', '100ms'],
  ...['--stop-grace-period', '100ms', '--restart-delay', '200ms'],
];
/** Fails in an image whose version is "broken". */
const COMMAND = ['sh', '-c', '[ "$VERSION" != broken ] && exec sleep 1000'];

/** Tests redeploy webhooks and the image watch with a real registry. */
export function describeRedeploys(fixture: LabFixture, registry: PrivateRegistry): void {
  const { folder } = registry;
  let notifier: ChildProcess | undefined;
  const imageOf = (name: string, host = registry.host(), tag = '1'): string => `${host}/team/${name}:${tag}`;
  const inspect = async (name: string): Promise<ServiceState> =>
    (JSON.parse(await fixture.swarmOk('h1', 'service', 'inspect', name)) as [ServiceState])[0];

  /** Pushes a new version and returns its digest. No node keeps the tag. */
  async function push(name: string, version: string, tag?: string): Promise<string> {
    const image = imageOf(name, undefined, tag);
    const id = await fixture.dockerOk('h1', 'create', '--env', `VERSION=${version}`, fixture.image, 'true');
    await fixture.dockerOk('h1', 'commit', id, image);
    const output = await fixture.dockerOk(
      'h1',
      '--config',
      registry.dockerConfig(registry.host()),
      'push',
      image,
    );
    await Promise.all([fixture.dockerOk('h1', 'rm', id), fixture.dockerOk('h1', 'image', 'rm', image)]);
    return /digest: (sha256:\w+)/.exec(output)?.[1] ?? '';
  }

  /** Creates a service with stored credentials, and without a digest. */
  const create = (name: string): Promise<string> =>
    fixture.dockerOk(
      'h1',
      ...['--config', registry.dockerConfig(registry.host()), 'service', 'create', '--detach'],
      ...[
        '--with-registry-auth',
        '--no-resolve-image',
        '--name',
        name,
        ...FAST_UPDATES,
        imageOf(name),
        ...COMMAND,
      ],
    );

  const waitFor = (name: string, digest: string, state: string): Promise<unknown> =>
    waitUntil(
      `${name} has the digest ${digest} and the state ${state}`,
      async () => {
        const { spec, updateStatus, imageDigests } = await inspect(name);
        const current = spec.task.container.image.split('@')[1] ?? imageDigests?.[0]?.digest;
        return current === digest && updateStatus?.state === state;
      },
      WAIT,
    );

  /** Starts a second registry on the same storage, which notifies a webhook. */
  async function startNotifier(url: string, secret: string): Promise<string> {
    const host = registry.host().replace(/:\d+$/, ':5002');
    const endpoint = { name: 'skep', url, headers: { Authorization: [`Bearer ${secret}`] }, timeout: '30s' };
    const config = readFileSync(join(folder, 'registry.yml'), 'utf8').replace(registry.host(), host);
    writeFileSync(
      join(folder, 'notifier.yml'),
      `${config}notifications: ${JSON.stringify({ endpoints: [endpoint] })}\n`,
    );
    const [enter = '', namespace = ''] = fixture.lab.client([]);
    const args = [
      namespace.replace(/client$/, 'registry'),
      'docker-registry',
      'serve',
      join(folder, 'notifier.yml'),
    ];
    const env = { ...process.env, OTEL_TRACES_EXPORTER: 'none', SSL_CERT_FILE: join(folder, 'ca.pem') };
    notifier = spawn(enter, args, { stdio: 'ignore', env });
    const isUp = async (): Promise<boolean> =>
      (await fixture.client('curl', '-s', `http://${host}/v2/`)).exitCode === 0;
    await waitUntil('the second registry listens', isUp, WAIT);
    return host;
  }

  describe.concurrent('redeploys', () => {
    afterAll(() => {
      notifier?.kill('SIGKILL');
    });

    test('a CI job and a registry notification redeploy a service through its webhook', async () => {
      const first = await push('hooked', '1');
      await create('hooked');
      const created = await fixture.swarmOk('h1', 'service', 'webhook', 'create', '--json', 'hooked');
      const { url, secret } = JSON.parse(created) as { url: string; secret: string };
      writeFileSync(join(folder, 'ca.pem'), await fixture.swarmOk('h1', 'ca'));
      const curl = [
        'curl',
        '-s',
        '--cacert',
        join(folder, 'ca.pem'),
        '-H',
        `Authorization: Bearer ${secret}`,
      ];
      const call = async (): Promise<unknown> =>
        JSON.parse((await fixture.client(...curl, '-X', 'POST', url)).stdout);
      await fixture.dockerOk('h1', 'service', 'update', '--detach', '--label-add', 'a=b', 'hooked');
      await fixture.waitReplicas('h1', 'hooked', '1/1');
      expect(await call()).toMatchObject({ result: 'unchanged', image: imageOf('hooked') });

      const broken = await push('hooked', 'broken');
      expect(await call()).toMatchObject({ result: 'updated', image: `${imageOf('hooked')}@${broken}` });
      await waitFor('hooked', first, 'rollback_completed');
      expect(await call()).toMatchObject({
        status: 412,
        detail: expect.stringContaining('rolled back') as string,
      });

      // The client copies the image, because the redeploy would race with its removal from a node that pushed it.
      const fixed = await push('staged', '2');
      const host = await startNotifier(url, secret);
      const copied = await fixture.client(
        ...['skopeo', 'copy', '--preserve-digests', '--src-tls-verify=false', '--dest-tls-verify=false'],
        ...['--authfile', join(registry.dockerConfig(host), 'config.json')],
        ...[`docker://${imageOf('staged', host)}`, `docker://${imageOf('hooked', host)}`],
      );
      expect(copied, copied.stderr).toMatchObject({ exitCode: 0 });
      await waitFor('hooked', fixed, 'completed');
    });

    test('the image watch reports the highest version of a range, and deploys it when the action changes', async () => {
      await push('ranged', '1');
      await create('ranged');
      await push('ranged', '3', '3');
      const next = await push('ranged', '2', '2');
      const image = `${imageOf('ranged', undefined, '2')}@${next}`;
      const update = (flags: string): Promise<string> =>
        fixture.swarmOk('h1', `service update --detach ${flags} ranged`);
      await update('--image-watch 1m --image-range <3 --image-action notify');
      const why = async (): Promise<string> => (await fixture.swarm('h1', 'why ranged')).stdout;
      await waitUntil('the image is reported', async () => (await why()).includes(image), WAIT);
      expect((await inspect('ranged')).spec.task.container.image).toBe(imageOf('ranged'));
      await update('--image-action deploy');
      await waitFor('ranged', next, 'completed');
      expect((await inspect('ranged')).spec.task.container.image).toBe(image);
      expect(await why()).not.toContain('new image');
    });

    test('the image watch deploys a new digest, with HEAD requests only', async () => {
      await push('watched', '1');
      await create('watched');
      await fixture.waitReplicas('h1', 'watched', '1/1');
      const next = await push('watched', '2');
      const log = join(folder, 'access.log');
      const start = readFileSync(log, 'utf8').length;
      await fixture.dockerOk(
        'h1',
        'service',
        'update',
        '--detach',
        '--label-add',
        'skep.image.watch=1m',
        'watched',
      );
      await waitFor('watched', next, 'completed');
      const state = await fixture.swarmOk(
        'h1',
        'service',
        'inspect',
        '--format',
        '{{json .Redeploy}}',
        'watched',
      );
      expect(JSON.parse(state)).toEqual({ watchedImage: `${imageOf('watched')}@${next}` });
      const requests = readFileSync(log, 'utf8')
        .slice(start)
        .matchAll(/"(\w+) \S+\/watched\/manifests\/1 \S+" 200/g);
      expect([...requests].map(([, method]) => method)).toEqual(['HEAD']);

      await fixture.swarmOk(
        'h1',
        'service',
        'create',
        '--detach',
        '--name',
        'denied',
        '--replicas',
        '0',
        '--image-watch',
        '1m',
        imageOf('denied'),
      );
      const errorOf = async (): Promise<string> =>
        (await inspect('denied')).redeploy?.watchError?.message ?? '';
      await waitUntil('the watch reports the error', async () => (await errorOf()) !== '', WAIT);
      expect(await errorOf()).toContain('swarm registry login');
      for (const command of ['why denied', 'doctor']) {
        expect((await fixture.swarm('h1', command)).stdout).toContain('The image watch of denied is failing');
      }
      await fixture.swarmOk('h1', 'service rm denied');
    });
  });
}
