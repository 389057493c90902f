import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { mustCall, run } from '@skep/lab';
import { expect, onTestFinished, test, vi } from 'vitest';

import { LabFixture } from './lab-fixture.ts';

const fixture = new LabFixture({ hosts: 2, managers: 1, isReusable: true });

function writeStack(): string {
  const path = join(dirname(fixture.lab.host('h1').paths.apiSocket), 'housekeeping.yaml');
  const base = { image: fixture.image, command: ['sh', '-c', 'trap "exit 0" TERM; sleep 1000 & wait'] };
  const services = {
    db: {
      ...base,
      volumes: ['data:/data'],
      deploy: { restart_policy: { condition: 'none' }, placement: { constraints: ['node.role==worker'] } },
    },
    web: { ...base, depends_on: ['db'], deploy: { mode: 'global' } },
  };
  writeFileSync(path, JSON.stringify({ services, volumes: { data: {} } }));
  return path;
}

test(
  'a stopped stack stays stopped and keeps its data until it is started',
  { timeout: 240_000 },
  async () => {
    const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
    const deploy = ['stack', 'deploy', '--compose-file', writeStack(), 'house'];
    await swarm(...deploy);
    await swarm('run', 'house_db', 'sh', '-c', 'echo kept >/data/file');

    await swarm('stack', 'stop', 'house');
    expect((await fixture.swarm('h1', ...deploy)).stderr).toContain('house_db: saved but not started');
    expect((await fixture.docker('h1', 'service', 'scale', 'house_db=1')).stderr).toContain(
      'house is stopped',
    );
    expect(await swarm('stack', 'ls')).toMatch(/house +2 +0\/0 \(stopped\)/);
    expect(await swarm('why', 'house_web')).toContain('swarm stack start house');
    expect(await swarm('system', 'df')).toMatch(/h1 +images +[1-9][^]*h2 +logs[^]*Total: /);
    expect(await swarm('system', 'prune', '--dry-run', '--all', '--named-volumes', '--logs')).not.toContain(
      'house_',
    );
    await fixture.docker('h2', 'volume', 'create', 'unused');
    await fixture.docker('h2', 'container', 'prune', '--force');
    const prune = { method: 'POST', path: '/volumes/prune?filters={"all":["true"]}' };
    expect(await mustCall(fixture.lab.host('h2').paths.dockerSocket, prune)).toMatchObject({
      VolumesDeleted: ['unused'],
    });

    await swarm('stack', 'start', 'house');
    expect(await swarm('stack', 'ls')).toMatch(/house +2 +3\/3 /);
    expect(await swarm('run', 'house_db', 'cat', '/data/file')).toContain('kept');
    await swarm('stack', 'rm', 'house');
  },
);

test.each([
  { name: 'updated', change: ['update', '--detach', '--args', 'sleep 1000'] },
  { name: 'removed', change: ['rm'] },
])(
  'a waiting task leaves no process behind when its service is $name',
  { timeout: 120_000 },
  async ({ name, change }) => {
    const docker = (command: string, ...args: string[]): Promise<string> =>
      fixture.dockerOk('h1', command, ...args);
    const create = `service create --detach --name ${name} --restart-delay 1h --constraint node.role==manager`;
    await docker(create, fixture.image, 'false');
    onTestFinished(async () => void (await fixture.docker('h1', 'service', 'rm', name)));
    const hasProcess = async (id: string): Promise<boolean> =>
      (await run(['pgrep', '-f', `conmon.*${id}`])).exitCode === 0;
    const wait = { timeout: 30_000, interval: 250 };
    // The node sets up the next container during the restart delay.
    const container = await vi.waitFor(async () => {
      const task = await docker('service ps --quiet --filter desired-state=ready', name);
      const id = await docker('inspect --format {{.Status.ContainerStatus.ContainerID}}', task);
      expect(id).toMatch(/^[0-9a-f]{64}$/);
      expect(await hasProcess(id)).toBe(true);
      return id;
    }, wait);

    await docker('service', ...change, name);
    await expect.poll(() => hasProcess(container), wait).toBe(false);
  },
);
