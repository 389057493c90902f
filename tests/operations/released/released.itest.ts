import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';

import { must, mustCall, waitUntil, type Host } from '@skep/lab';

import { LabFixture } from '../../integration/lab-fixture.ts';
import { Exchange } from './exchange.ts';
import { buildRelease, hasRelease, removeRelease, type Release } from './release.ts';

const HOSTS = ['h1', 'h2', 'h3'];
const AUDIT = '/api/v1/audit?limit=1000';

/** A cluster that version 0.1.0 has made and filled is taken over by today's version, and given back. */
describe.skipIf(!hasRelease())('a cluster of the released version', () => {
  const fixture = new LabFixture({ hosts: 3, managers: 3, isBare: true });
  const docker = (host: string, ...args: readonly string[]) => fixture.dockerOk(host, ...args);
  const host = (name: string): Host => fixture.lab.host(name);
  const get = (name: string, path: string): Promise<unknown> =>
    mustCall(host(name).paths.apiSocket, { method: 'GET', path });
  const post = (name: string, path: string, body: object): Promise<unknown> =>
    mustCall(host(name).paths.apiSocket, { method: 'POST', path, body });
  const folder = mkdtempSync(join(tmpdir(), 'skep-released-'));
  let exchanges: Readonly<Record<string, Exchange>>;
  let release: Release;
  let made: Awaited<ReturnType<typeof contentOf>>;
  let running: readonly string[];

  /** What a manager has of the cluster, its own database included. */
  async function contentOf(
    name: string,
  ): Promise<{ readonly history: readonly string[] } & Readonly<Record<string, unknown>>> {
    const { items } = (await get(name, AUDIT)) as { items: readonly { id: string; action: string }[] };
    const list = (what: string): Promise<string> => docker(name, what, 'ls', '--format', '{{.ID}} {{.Name}}');
    const { items: users } = (await get(name, '/api/v1/users')) as { items: readonly { name: string }[] };
    return {
      history: items.map(({ id, action }) => `${id} ${action}`).reverse(),
      users: users.map((user) => user.name),
      services: await docker(name, 'service', 'ls', '--format', '{{.ID}} {{.Name}} {{.Mode}} {{.Ports}}'),
      secrets: await list('secret'),
      configs: await list('config'),
      text: await docker(name, 'config', 'inspect', '--format', '{{json .Spec}}', 'text'),
      network: await docker(name, 'network', 'inspect', '--format', '{{.ID}} {{json .IPAM.Config}}', 'front'),
      node: await docker(name, 'node', 'inspect', '--format', '{{json .Spec}}', 'h2'),
    };
  }

  /** Every container, and since when it runs. */
  async function containers(): Promise<string[]> {
    const lists = await Promise.all(
      HOSTS.map(async (name) => {
        const ids = (await docker(name, 'ps', '--quiet')).split('\n');
        return docker(name, 'inspect', '--format', '{{.Name}} {{.Id}} {{.State.StartedAt}}', ...ids);
      }),
    );
    return lists.flatMap((list) => list.split('\n')).sort();
  }

  /** A manager that has just been started has its history a moment later than the rest. */
  async function expectWhole(): Promise<void> {
    await vi.waitFor(expectAll, { timeout: 30_000, interval: 500 });
  }

  /** Every manager has all that was there, nothing was started anew, and the service answers at every host. */
  async function expectAll(): Promise<void> {
    for (const name of HOSTS) {
      const { history, ...content } = await contentOf(name);
      expect({ ...content, history: history.slice(0, made.history.length) }, name).toEqual(made);
      const page = await fixture.client('wget', '-qO-', `http://${host(name).paths.address}:8080/`);
      expect(page.stdout, name).toBe('a text\n');
    }
    expect(await containers()).toEqual(running);
  }

  async function untilLeads(name: string): Promise<void> {
    const leads = async (): Promise<boolean> => {
      const list = await fixture.docker('h2', 'node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}');
      return list.stdout.includes(`${name} Leader`);
    };
    await waitUntil(`${name} leads`, leads, { timeoutMs: 40_000, everyMs: 200 });
  }

  async function elect(name: string): Promise<void> {
    // One that has just been started may still be learning what it missed: then it cannot take over, and the answer says so.
    const take = () => post('h1', '/api/v1/cluster/raft/transfer', { node: name });
    await vi.waitFor(take, { timeout: 30_000, interval: 500 });
    await untilLeads(name);
  }

  /** A change that is asked for at one manager is there at the next. */
  async function expectChanges(): Promise<void> {
    for (const [index, name] of HOSTS.entries()) {
      const label = `by=${name}`;
      await docker(name, 'node', 'update', '--label-add', label, 'h1');
      const next = HOSTS[(index + 1) % HOSTS.length] ?? '';
      await waitUntil(
        `${next} knows ${label}`,
        async () =>
          (await docker(next, 'node', 'inspect', '--format', '{{json .Spec.Labels}}', 'h1')).includes(name),
        { timeoutMs: 5_000 },
      );
    }
  }

  beforeAll(async () => {
    release = buildRelease();
    exchanges = Object.fromEntries(HOSTS.map((name) => [name, new Exchange(host(name))]));
    await Promise.all(Object.values(exchanges).map((each) => each.toRelease(release)));
    await post('h1', '/local/v1/init', { advertiseAddr: host('h1').paths.address });
    const token = await docker('h1', 'swarm join-token --quiet manager');
    for (const name of ['h2', 'h3']) {
      await docker(name, 'swarm', 'join', '--token', token, `${host('h1').paths.address}:2377`);
    }
    await fixture.lab.waitReady(3);
    // Under the released leader a host that needs longer to exchange its swarmd would lose its tasks.
    await docker('h1', 'swarm update --dispatcher-heartbeat 20s');
    await post('h1', '/api/v1/users', { name: 'ann', role: 'viewer', password: 'correct horse battery' });
    await docker('h1', 'node update --label-add zone=a h2');
    await docker('h1', 'network create --driver overlay --attachable front');
    const given = ['--host', `unix://${host('h1').paths.dockerSocket}`];
    await must(['docker', ...given, 'secret', 'create', 'word', '-'], { input: 'a secret' });
    await must(['docker', ...given, 'config', 'create', 'text', '-'], { input: 'a text\n' });
    await docker(
      'h1',
      'service create --detach=false --quiet --name web --mode global --network front --publish 8080:80',
      ...['--secret', 'word', '--config', 'source=text,target=/www/index.html'],
      ...['--mount', 'type=volume,source=data,target=/data', fixture.image],
      ...['sh', '-c', 'cp /run/secrets/word /data/; exec httpd -f -p 80 -h /www'],
    );
    await docker('h1', 'service update --detach --label-add a=b web');
    await docker('h1', 'run --detach --name alone --restart always', fixture.image, 'sleep', '9999');
    made = await contentOf('h1');
  }, 180_000);

  // Each answers for its own exchanges: on a busy machine released managers elect another leader, which moves tasks too early.
  beforeEach(async () => {
    const look = async (): Promise<void> => {
      running = await containers();
      expect(running).toHaveLength(HOSTS.length + 1);
    };
    await vi.waitFor(look, { timeout: 30_000, interval: 500 });
  });

  afterAll(() => {
    removeRelease();
    rmSync(folder, { recursive: true });
  });

  const login = (name: string): Promise<unknown> =>
    post(name, '/api/v1/registry-logins', {
      registry: 'registry.example.com',
      credentials: { username: 'ada', password: 'correct horse battery' },
    });

  test('works with one host of today, whoever leads, and nothing is started anew', async () => {
    await exchanges['h3']?.toToday();
    await expectWhole();
    await expectChanges();
    await elect('h3');
    await expectWhole();
    await expectChanges();
    await expect(login('h3')).rejects.toThrow('need newer managers than h1, h2');
  }, 120_000);

  test('an upgrade does not stand still while a released manager leads: another one takes over', async () => {
    const name = 'skep-9.0.0-linux-x64';
    mkdirSync(join(folder, name), { recursive: true });
    const file = join(folder, 'skep.tar.gz');
    expect(spawnSync('tar', ['-czf', file, '-C', folder, name]).status).toBe(0);
    await fixture.swarmOk('h3', 'upgrade', '--skip-missing', '--detach', file);
    await elect('h1');
    await untilLeads('h3');
    await fixture.swarmOk('h3', 'upgrade', 'cancel');
  });

  test('today it is whole, and its secrets, configs, networks and volumes serve new services', async () => {
    await exchanges['h1']?.toToday();
    await exchanges['h2']?.toToday();
    await expectWhole();
    // What an earlier try has left.
    await fixture.docker('h1', 'service rm next');
    const script = 'test "$(cat /run/secrets/word /data/word /text; wget -qO- http://web/)" = "$0"';
    await docker(
      'h1',
      'service create --detach=false --quiet --name next --mode replicated-job --network front',
      ...['--secret', 'word', '--config', 'source=text,target=/text'],
      ...['--mount', 'type=volume,source=data,target=/data', fixture.image],
      ...['sh', '-c', script, 'a secreta secreta text\na text'],
    );
    await docker('h1', 'service rm next');
    await vi.waitFor(() => login('h1'), { timeout: 10_000, interval: 200 });
  }, 120_000);

  test('hosts go back to the released version, with what today has added, and nothing is started anew', async () => {
    await exchanges['h2']?.toRelease(release);
    await elect('h2');
    await expectWhole();
    await exchanges['h1']?.toRelease(release);
    await expectWhole();
    await expectChanges();
  }, 120_000);
});
