import { execFileSync } from 'node:child_process';
import { dirname } from 'node:path';

import { describe, expect, test } from 'vitest';

import { run, waitUntil } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';
import { ShellClient } from './shell-client.ts';

/** Failures that the cluster must survive, injected with the lab's commands. */
const fixture = new LabFixture({ hosts: 4, managers: 3, isReusable: true });
const WAIT = { timeoutMs: 60_000, everyMs: 200 };
const managers = ['h1', 'h2', 'h3'];

const sleeper = (name: string, replicas: number, ...flags: string[]) => [
  'service',
  'create',
  '--stop-grace-period',
  '1s',
  '--update-monitor',
  '1s',
  '--quiet',
  '--detach=false',
  '--name',
  name,
  '--replicas',
  String(replicas),
  ...flags,
  fixture.image,
  'sleep',
  '100000',
];

describe('failures', () => {
  test('kill-agent: containers keep running and are adopted, and an open exec session is terminated', async () => {
    await fixture.dockerOk('h1', ...sleeper('steady', 1, '--constraint', 'node.hostname==h4'));
    const pid = async () =>
      fixture.dockerOk(
        'h4',
        'inspect',
        '--format',
        '{{.State.Pid}} {{.State.StartedAt}}',
        (await fixture.dockerOk('h4', 'ps', '--quiet')).split('\n')[0] ?? '',
      );
    const before = await pid();
    const task = await fixture.dockerOk('h1', 'service ps steady --quiet --no-trunc');
    const shell = new ShellClient(fixture.lab.host('h1').paths.apiSocket, `tasks/${task}`);
    await shell.run('exec sleep 4242', /sleep 4242/);
    await fixture.lab.host('h4').killAgent();
    await waitUntil('h4 is down', async () => (await fixture.lab.readyNodes()) === 3, WAIT);
    const inner = before.split(' ')[0] ?? '';
    expect((await run(fixture.lab.host('h4').enter(['kill', '-0', inner]))).exitCode).toBe(0);
    await fixture.lab.start('h4');
    expect(await pid()).toBe(before);
    const [container = ''] = (await fixture.dockerOk('h4', 'ps', '--quiet')).split('\n');
    expect(await fixture.dockerOk('h4', 'top', container)).not.toContain('sleep 4242');
    await waitUntil('h4 Ready again', async () => (await fixture.lab.readyNodes()) === 4, {
      timeoutMs: 30_000,
      everyMs: 200,
    });
    await fixture.waitReplicas('h1', 'steady', '1/1');
    const tasks = () => fixture.dockerOk('h1', 'service ps steady --quiet --no-trunc');
    await waitUntil('the replacement is removed', async () => (await tasks()) === task, WAIT);
    expect(await pid()).toBe(before);
  });

  test('kill-manager: the manager restarts with its state, and an exec session through it resumes', async () => {
    const before = await fixture.dockerOk('h2', 'service', 'ls', '--format', '{{.ID}} {{.Name}}');
    const { apiSocket } = fixture.lab.host('h2').paths;
    const task = `tasks/${await fixture.dockerOk('h2', 'service ps steady --quiet --no-trunc')}`;
    const shell = new ShellClient(apiSocket, task);
    await shell.run('x=kept; echo $x$x', /keptkept/);
    await fixture.lab.host('h2').killManager();
    await waitUntil(
      'the manager of h2 responds',
      async () =>
        (await fixture.docker('h2', 'service', 'ls', '--format', '{{.ID}} {{.Name}}')).stdout.trim() ===
        before,
      { timeoutMs: 30_000, everyMs: 200 },
    );
    await waitUntil('all Ready', async () => (await fixture.lab.readyNodes()) === 4, {
      timeoutMs: 30_000,
      everyMs: 200,
    });
    const resumed = new ShellClient(apiSocket, task, shell.place);
    await resumed.run('echo still-$x', /still-kept/);
    resumed.end();
  });

  test("after the leader's host crashes, writes resume and its tasks are rescheduled", async () => {
    await fixture.dockerOk('h1', ...sleeper('spread', 6));
    const leader = await fixture.leader('h1');
    const other = managers.find((name) => name !== leader) ?? 'h1';
    const started = performance.now();
    await fixture.lab.crash(leader);
    await waitUntil(
      'a write is accepted',
      async () =>
        (
          await fixture.docker(
            other,
            ...sleeper('after', 1, '--detach=true').filter((arg) => arg !== '--detach=false'),
          )
        ).exitCode === 0,
      { timeoutMs: 20_000, everyMs: 100 },
    );
    const writeMs = performance.now() - started;
    await waitUntil(
      'six tasks run on the hosts that are left',
      async () => {
        const list = await fixture.docker(
          other,
          'service ps spread --filter desired-state=running --format',
          '{{.Node}} {{.CurrentState}}',
        );
        const running = list.stdout
          .split('\n')
          .filter((line) => / Running /.test(line) && !line.startsWith(leader));
        return running.length === 6;
      },
      { timeoutMs: 40_000, everyMs: 200 },
    );
    const moveMs = performance.now() - started;
    process.stdout.write(
      `leader lost: next write after ${writeMs.toFixed(0)} ms, tasks elsewhere after ${moveMs.toFixed(0)} ms\n`,
    );
    await fixture.lab.start(leader);
    await waitUntil('the crashed host is back', async () => (await fixture.lab.readyNodes()) === 4, {
      timeoutMs: 60_000,
      everyMs: 300,
    });
    await fixture.dockerOk('h1', 'service', 'rm', 'spread', 'after');
  });

  test('a minority partition rejects writes with a clear error and catches up after healing', async () => {
    const leader = await fixture.leader('h1');
    const rest = ['h1', 'h2', 'h3', 'h4'].filter((name) => name !== leader);
    const majority = managers.find((name) => name !== leader) ?? 'h2';
    await fixture.lab.switch.partition([leader], rest);
    try {
      await waitUntil(
        'the majority writes',
        async () =>
          (
            await fixture.docker(
              majority,
              ...sleeper('majority', 1, '--detach=true').filter((arg) => arg !== '--detach=false'),
            )
          ).exitCode === 0,
        { timeoutMs: 20_000, everyMs: 200 },
      );
      const rejected = await fixture.docker(leader, 'config', 'create', 'minority', '/etc/hostname');
      expect(rejected.exitCode).not.toBe(0);
      expect(rejected.stderr).toMatch(/quorum|majority|leader/i);
    } finally {
      await fixture.lab.switch.heal();
    }
    await waitUntil(
      'healed',
      async () =>
        (await fixture.docker(leader, 'service', 'ls', '--format', '{{.Name}}')).stdout.includes('majority'),
      { timeoutMs: 30_000, everyMs: 200 },
    );
    await waitUntil('all Ready', async () => (await fixture.lab.readyNodes()) === 4, {
      timeoutMs: 60_000,
      everyMs: 300,
    });
    await fixture.dockerOk(leader, 'service', 'rm', 'majority');
  });

  test('all acknowledged writes survive a simultaneous crash of three managers', async () => {
    const names: string[] = [];
    for (let i = 0; i < 20; i += 1) {
      names.push(`kept-${String(i)}`);
      const socket = fixture.lab.host('h1').paths.dockerSocket;
      const created = await run(
        ['docker', '--host', `unix://${socket}`, 'config', 'create', names[i] ?? '', '-'],
        { input: `value ${String(i)}` },
      );
      expect(created.exitCode, created.stderr).toBe(0);
    }
    await Promise.all(managers.map((name) => fixture.lab.crash(name)));
    await Promise.all(managers.map((name) => fixture.lab.start(name)));
    await waitUntil('all Ready', async () => (await fixture.lab.readyNodes()) === 4, {
      timeoutMs: 90_000,
      everyMs: 300,
    });
    const expected = [...names].sort().join('\n');
    for (const name of managers) {
      await waitUntil(
        `${name} has all that was acknowledged`,
        async () => {
          const list = await fixture.docker(name, 'config', 'ls', '--format', '{{.Name}}');
          return list.stdout.trim().split('\n').sort().join('\n') === expected;
        },
        { timeoutMs: 10_000, everyMs: 200 },
      );
    }
    await fixture.waitReplicas('h1', 'steady', '1/1');
  });
});

/** Runs `work` while the data root of a host is on a small tmpfs. */
async function onSmallDisk(host: string, work: () => Promise<void>): Promise<void> {
  const cwd = dirname(dirname(fixture.lab.host(host).paths.apiSocket));
  const restartAfter = async (script: string): Promise<void> => {
    await fixture.lab.crash(host);
    execFileSync('sh', ['-ec', script], { cwd });
    await fixture.lab.start(host);
    await waitUntil('all Ready', async () => (await fixture.lab.readyNodes()) === 4, WAIT);
  };
  const size = '$(($(du -sm moved | cut -f1) + 100))m';
  await restartAfter(
    `mv data moved; mkdir data; mount -t tmpfs -o size=${size} tmpfs data; cp -a moved/. data; rm -r moved`,
  );
  try {
    await work();
  } finally {
    await restartAfter('cp -a data moved; umount --lazy data; rmdir data; mv moved data');
  }
}

test('a node with a full disk reports it, gets no tasks, allows removals and recovers', async () => {
  const waitForWhy = (target: string, pattern: RegExp): Promise<unknown> =>
    waitUntil(
      `why ${target}`,
      async () => pattern.test((await fixture.swarm('h1', 'why', target)).stdout),
      WAIT,
    );
  await fixture.dockerOk('h1', 'network create --driver overlay --attachable full');
  await onSmallDisk('h4', async () => {
    const fill = 'while :; do cat /dev/zero >> /f/z; sleep 0.5; done 2>/dev/null';
    await fixture.dockerOk(
      'h4',
      'run -d --name hog --network full -v hog:/f',
      fixture.image,
      'sh',
      '-c',
      fill,
    );
    await waitForWhy('h4', /The disk of h4 \(.*\) is (?:99|100)% full/);
    expect(await fixture.swarmOk('h1', 'node ls')).toMatch(/h4 +ready .* diskPressure +The disk/m);
    const { stdout: onWorker } = await fixture.swarm('h4', 'doctor');
    expect(onWorker.match(/^BAD .*/gm)).toEqual([expect.stringContaining('this host: The disk of h4')]);
    expect(onWorker).toContain('???  cluster: Not checked');
    // Changes the assignments and the network state that h4 stores.
    await fixture.dockerOk('h1', ...sleeper('beside', 3, '--network', 'full'));
    expect(await fixture.dockerOk('h1', 'service ps beside --format {{.Node}}')).not.toContain('h4');
    const bound = sleeper('bound', 1, '--constraint', 'node.hostname==h4');
    await fixture.dockerOk('h1', ...bound.map((arg) => arg.replace('--detach=false', '--detach')));
    await waitForWhy('bound', /The disk of h4 \(.*\) is almost full/);
    await fixture.dockerOk('h4', 'rm --force hog');
    await fixture.dockerOk('h4', 'volume rm hog');
    await fixture.waitReplicas('h1', 'bound', '1/1');
    await fixture.dockerOk('h1', 'service rm beside bound');
  });
  await waitUntil(
    'the network is removed',
    async () => (await fixture.docker('h1', 'network rm full')).exitCode === 0,
    WAIT,
  );
});
