import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, test, vi } from 'vitest';

import { mustCall, run, waitUntil, type CommandResult } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** Runs the runbooks in docs/runbooks with both CLIs on real hosts. The tests run in order and share state. */
const fixture = new LabFixture({ hosts: 4, managers: 3 });
// The tests take seconds on an idle machine. Each wait has its own timeout and message.
vi.setConfig({ testTimeout: 400_000 });
const { folder } = fixture;

beforeAll(() => {
  writeFileSync(join(folder, 'passphrase'), 'only for this test, of course\n');
});

const WAIT = { timeoutMs: 100_000, everyMs: 200 };

async function addConfig(host: string, name: string): Promise<void> {
  const socket = fixture.lab.host(host).paths.dockerSocket;
  const created = await run(['docker', '--host', `unix://${socket}`, 'config', 'create', name, '-'], {
    input: name,
  });
  expect(created.exitCode, created.stderr).toBe(0);
}

async function configs(host: string): Promise<string[]> {
  const text = await fixture.dockerOk(host, 'config', 'ls', '--format', '{{.Name}}');
  return text
    .split('\n')
    .filter((name) => name !== '')
    .sort();
}

function unlock(host: string, key: string): Promise<CommandResult> {
  const socket = fixture.lab.host(host).paths.dockerSocket;
  return run(['docker', '--host', `unix://${socket}`, 'swarm', 'unlock'], { input: `${key}\n` });
}

const releasesOnH4 = (): Promise<string> =>
  fixture.dockerOk('h4', 'ps --format', 'release={{.Label "release"}}');

const swarmState = async (host: string): Promise<string> =>
  (await fixture.docker(host, 'info', '--format', '{{.Swarm.LocalNodeState}}')).stdout.trim();

async function managerStatus(host: string): Promise<Map<string, string>> {
  const nodes = await fixture.docker(host, 'node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}');
  return new Map(
    nodes.stdout
      .trim()
      .split('\n')
      .map((line) => [line.split(' ')[0] ?? '', line.split(' ')[1] ?? '']),
  );
}

async function waitForManagers(host: string, names: readonly string[]): Promise<void> {
  await waitUntil(
    `${names.join(', ')} are the managers`,
    async () => {
      const status = await managerStatus(host);
      return (
        names.every((name) => /Leader|Reachable/.test(status.get(name) ?? '')) &&
        [...status.values()].filter((text) => text !== '').length === names.length
      );
    },
    WAIT,
  );
}

describe('dead manager', () => {
  test('blocks further demotions, triggers advice and can be replaced', async () => {
    await addConfig('h1', 'from-the-beginning');
    await fixture.lab.crash('h3');
    const advice = async (): Promise<string> => {
      const raft = (await mustCall(fixture.lab.host('h1').paths.apiSocket, {
        method: 'GET',
        path: '/api/v1/cluster/raft',
      })) as { advice: string[] };
      return raft.advice.join('\n');
    };
    await waitUntil(
      'the loss is seen',
      async () => (await advice()).includes('swarm node rm --force h3'),
      WAIT,
    );
    const rejected = await fixture.docker('h1', 'node', 'demote', 'h2');
    expect(rejected.stdout + rejected.stderr).toMatch(/loss of quorum/);
    expect(rejected.exitCode).not.toBe(0);

    await fixture.swarmOk('h1', 'node', 'rm', '--force', 'h3');
    await waitForManagers('h1', ['h1', 'h2']);
    expect(await advice()).toMatch(/two managers have no fault tolerance/);
    const token = await fixture.swarmOk('h1', 'join-token', '--quiet', 'manager');
    // The host restarts with the state of the removed member, so the cluster rejects it.
    await fixture.lab.start('h3');
    await fixture.swarm('h3', 'leave', '--force');
    await waitUntil('h3 is outside', async () => (await swarmState('h3')) === 'inactive', WAIT);
    await fixture.swarmOk('h3', 'join', '--token', token, '--advertise-addr', '10.88.0.3', '10.88.0.1:2377');
    await waitForManagers('h1', ['h1', 'h2', 'h3']);
    expect(await advice()).toBe('');
  });
});

describe('backup', () => {
  test('is created on any manager, is encrypted and does not overwrite a file', async () => {
    const create = 'service create --detach --name app --constraint node.hostname==h4 --stop-signal KILL';
    await fixture.dockerOk('h1', create, fixture.image, 'sleep', '99999');
    await fixture.waitReplicas('h1', 'app', '1/1');
    const file = join(folder, 'cluster.backup');
    const output = await fixture.swarmOk(
      'h2',
      'backup',
      file,
      '--passphrase-file',
      join(folder, 'passphrase'),
    );
    expect(output).toMatch(/Saved the cluster state at Raft index \d+/);
    expect(readFileSync(file).includes('from-the-beginning')).toBe(false);
    const again = await fixture.swarm('h2', 'backup', file, '--passphrase-file', join(folder, 'passphrase'));
    expect(again.stderr).toMatch(/cannot write /);
    await addConfig('h1', 'after-the-backup');
    await fixture.dockerOk('h1', 'service update --detach --container-label-add release=2 app');
    await waitUntil('the update runs', async () => (await releasesOnH4()) === 'release=2', WAIT);
  });
});

describe('auto-lock', () => {
  test('locks a restarted manager until it gets the unlock key', async () => {
    const output = await fixture.dockerOk('h1', 'swarm', 'update', '--autolock=true');
    const key = /SWMKEY-1-\S+/.exec(output)?.[0] ?? '';
    expect(await fixture.dockerOk('h2', 'swarm', 'unlock-key', '--quiet')).toBe(key);
    const keyFile = join(fixture.report.hosts[1]?.dataRoot ?? '', 'raft', 'data-key.json');
    await waitUntil(
      'the key of h2 is removed from the disk',
      async () => readFileSync(keyFile, 'utf8').includes('"isWrapped": true'),
      WAIT,
    );

    await fixture.lab.host('h2').killManager();
    await waitUntil('h2 is locked', async () => (await swarmState('h2')) === 'locked', WAIT);
    const rejected = await fixture.docker('h2', 'node', 'ls');
    expect(rejected.stderr).toMatch(/Swarm is encrypted and needs to be unlocked/);
    const wrong = await unlock('h2', `${key.slice(0, -4)}AAAA`);
    expect(wrong.exitCode).not.toBe(0);
    expect(wrong.stderr).toMatch(/incorrect unlock key/);
    const correct = await unlock('h2', key);
    expect(correct.exitCode, correct.stderr).toBe(0);
    await waitForManagers('h2', ['h1', 'h2', 'h3']);

    const next = await fixture.swarmOk('h1', 'unlock-key', '--rotate', '--quiet');
    expect(next).not.toBe(key);
    await waitUntil(
      'h3 knows it',
      async () => (await fixture.swarmOk('h3', 'unlock-key', '--quiet')) === next,
      WAIT,
    );
    await fixture.swarmOk('h1', 'update', '--autolock', 'false');
    // Each manager unwraps its key independently. One that crashes before that restarts locked.
    for (const name of ['h1', 'h2', 'h3']) {
      const file = join(fixture.lab.host(name).paths.dataRoot, 'raft/data-key.json');
      const isUnwrapped = (): boolean => readFileSync(file, 'utf8').includes('"isWrapped": false');
      await waitUntil(`${name} is not locked`, isUnwrapped, WAIT);
    }
  });
});

describe('lost quorum', () => {
  test("--force-new-cluster recovers with all of the survivor's state", async () => {
    await Promise.all(['h2', 'h3'].map((name) => fixture.lab.crash(name)));
    await waitUntil(
      'h1 has no quorum',
      async () => (await fixture.docker('h1', 'config', 'rm', 'nothing')).stderr.includes('leader'),
      WAIT,
    );
    await fixture.dockerOk('h1', 'swarm', 'init', '--force-new-cluster', '--advertise-addr', '10.88.0.1');
    expect(await configs('h1')).toEqual(['after-the-backup', 'from-the-beginning']);
    expect([...(await managerStatus('h1'))].filter(([, status]) => status !== '')).toEqual([
      ['h1', 'Leader'],
    ]);
    await addConfig('h1', 'after-the-loss');
  });

  test('lost managers that return and form a quorum rejoin as workers, with no split brain', async () => {
    const lost = ['h2', 'h3'];
    await fixture.lab.switch.partition(['h1'], [...lost, 'h4']);
    await Promise.all(lost.map((name) => fixture.lab.start(name)));
    await waitUntil(
      'the old cluster accepts writes',
      async () => (await fixture.docker('h2', 'config', 'create', 'lost', '/etc/hostname')).exitCode === 0,
      WAIT,
    );
    await fixture.lab.switch.heal();
    const format = '{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}';
    for (const name of lost) {
      await waitUntil(
        `${name} is a worker`,
        async () => (await fixture.docker(name, 'info', '--format', format)).stdout.trim() === 'active false',
        WAIT,
      );
    }
    await waitUntil('all four are Ready', async () => (await fixture.lab.readyNodes()) === 4, WAIT);
    expect(await configs('h1')).toEqual(['after-the-backup', 'after-the-loss', 'from-the-beginning']);
    // The old cluster's divergent state is preserved on its former leader.
    const preserved = lost.filter((name) =>
      existsSync(join(fixture.lab.host(name).paths.dataRoot, 'raft.left-behind')),
    );
    expect(preserved).toHaveLength(1);
  });
});

describe('restore', () => {
  test('restores the cluster from a backup, and workers reconnect automatically', async () => {
    const file = join(folder, 'cluster.backup');
    await Promise.all(['h2', 'h3'].map((name) => fixture.lab.crash(name)));
    await fixture.swarmOk('h1', 'leave', '--force');
    const damaged = readFileSync(file);
    const middle = damaged.length >> 1;
    damaged.writeUInt8(damaged.readUInt8(middle) ^ 1, middle);
    writeFileSync(join(folder, 'damaged'), damaged);
    writeFileSync(join(folder, 'wrong'), 'some other passphrase\n');
    const advertiseFlags = ['--advertise-addr', '10.88.0.1'];
    const wrong = await fixture.swarm(
      'h1',
      'restore',
      file,
      '--passphrase-file',
      join(folder, 'wrong'),
      ...advertiseFlags,
    );
    expect(wrong.stderr).toMatch(/incorrect passphrase for this backup/);
    expect(wrong.exitCode).toBe(2);
    const broken = await fixture.swarm(
      'h1',
      ...[
        'restore',
        join(folder, 'damaged'),
        '--passphrase-file',
        join(folder, 'passphrase'),
        ...advertiseFlags,
      ],
    );
    expect(broken.stderr).toMatch(/the backup is damaged/);
    // A distinct exit code, so that scripts do not retry.
    expect(broken.exitCode).toBe(11);
    expect(await swarmState('h1')).toBe('inactive');
    await fixture.swarmOk(
      'h1',
      'restore',
      file,
      '--passphrase-file',
      join(folder, 'passphrase'),
      ...advertiseFlags,
    );
    expect(await configs('h1')).toEqual(['from-the-beginning']);
    await addConfig('h1', 'after-the-restore');
    const raft = join(fixture.report.hosts[0]?.dataRoot ?? '', 'raft');
    const waiting = (): readonly string[] =>
      readdirSync(raft).filter((name) => name.startsWith('restored-history'));
    await waitUntil('its history is in the database', () => Promise.resolve(waiting().length === 0), WAIT);
    // The only worker knows this address and has a certificate from the cluster's CA.
    await waitUntil(
      'h4 is Ready',
      async () =>
        (await fixture.docker('h1', 'node', 'ls', '--format', '{{.Hostname}} {{.Status}}')).stdout.includes(
          'h4 Ready',
        ),
      WAIT,
    );
  });

  test('replaces a task that is running in the backup, but has stopped since', async () => {
    await waitUntil('the restored spec runs', async () => (await releasesOnH4()) === 'release=', WAIT);
    await fixture.waitReplicas('h1', 'app', '1/1');
    expect(await fixture.dockerOk('h1', 'service ps app --format {{.CurrentState}}')).toMatch(
      /^Running .*\nShutdown /,
    );
  });
});
