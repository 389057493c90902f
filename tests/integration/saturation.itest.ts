import { globSync, readFileSync } from 'node:fs';
import { availableParallelism, cpus, getPriority } from 'node:os';
import { basename, dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { expect, test, vi } from 'vitest';

import type { NodeView, RaftView } from '@skep/contract';
import { testSize } from '@skep/kernel/testing';
import { callSocket, waitUntil } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** Tests that containers cannot starve the control plane. */
const fixture = new LabFixture({ hosts: testSize({ gate: 5, soak: 30 }), managers: 3, readsHistory: false });
const SATURATION_S = testSize({ gate: 20, soak: 600 });
vi.setConfig({ testTimeout: (SATURATION_S + 120) * 1000 });

const read = (path: string): string => readFileSync(path, 'utf8').trim();

function niceOf(pid: number, thread: string): number {
  const file = globSync(`/proc/${pid}/task/*/comm`).find((each) => read(each) === thread);
  return getPriority(Number(basename(dirname(file!))));
}

async function get<T>(path: string): Promise<T> {
  const { apiSocket } = fixture.lab.host('h1').paths;
  const { status, body } = await callSocket(apiSocket, { method: 'GET', path: `/api/v1/${path}` });
  expect(status).toBe(200);
  return body as T;
}

test('the daemons have priority, and containers inherit none of it', async () => {
  const { agent, manager, paths } = fixture.lab.host('h1');
  for (const { pid } of [agent!, manager!]) {
    expect(read(`/proc/${pid}/cgroup`)).toContain(`${paths.cgroup}-system`);
    expect(getPriority(pid)).toBeLessThanOrEqual(-5);
  }
  const weights = globSync(`/sys/fs/cgroup{,/cpu}${paths.cgroup}-system/cpu.{weight,shares}`).map(read);
  expect(weights).toEqual([expect.stringMatching(/^(500|5120)$/)]);
  expect([niceOf(manager!.pid, 'raft'), niceOf(agent!.pid, 'session')]).toEqual([-15, -10]);
  expect(read(`/proc/${manager!.pid}/limits`)).toMatch(/core file size +0 +0/);

  await fixture.dockerOk('h1', 'run', '-d', '--name', 'idle', fixture.image, 'sleep', '1000');
  const script =
    'cd /proc/self; cut -d" " -f19 stat; cat oom_score_adj coredump_filter; grep core limits; ! grep -e -system cgroup';
  const expected = [
    0,
    Math.max(0, Number(read('/proc/self/oom_score_adj'))),
    read('/proc/self/coredump_filter'),
    /Max core.*bytes/.exec(read('/proc/self/limits'))?.[0],
  ].join('\n');
  expect(await fixture.dockerOk('h1', 'run', '--rm', fixture.image, 'sh', '-c', script)).toBe(expected);
  expect(await fixture.dockerOk('h1', 'exec', 'idle', 'sh', '-c', script)).toBe(expected);
});

test('a task cannot take the system reservation until it is turned off', async () => {
  const node = await get<NodeView>('nodes/h1');
  expect(node.systemReserved?.nanoCpus).toBe(0.25e9);
  const all = `--reserve-cpu=${node.description!.resources.nanoCpus / 1e9}`;
  await fixture.dockerOk(
    'h1',
    'service',
    'create',
    '-d',
    '--name=large',
    all,
    fixture.image,
    'sleep',
    '1000',
  );
  await waitUntil(
    'the reason',
    async () => (await fixture.swarm('h1', 'why', 'large')).stdout.includes('reserves 0.25 for Skep'),
    { timeoutMs: 30_000 },
  );
  await fixture.swarmOk('h1', 'update', '--system-reserved-cpu=0');
  await fixture.waitReplicas('h1', 'large', '1/1');
});

test('saturated CPUs and disks cause no election, and no node is marked as down', async () => {
  const state = async (): Promise<unknown> => ({
    term: (await get<RaftView>('cluster/raft')).term,
    // A node that was down between two requests has been ready for a shorter time.
    nodes: (await get<{ items: NodeView[] }>('nodes')).items.map(({ status }) => [
      status.sinceMs,
      status.state,
    ]),
  });
  const script = [
    'until [ -e /start ]; do sleep 0.1; done',
    `for i in $(seq ${16 * availableParallelism()}); do (while :; do :; done) & done`,
    `sleep ${SATURATION_S}`,
  ].join('; ');
  const writer = [
    'until [ -e /start ]; do sleep 0.1; done',
    '(while dd if=/dev/zero of=/data/file bs=1M count=64 conv=fsync; do touch /data/synced; done) &',
    `sleep ${SATURATION_S}; [ -e /data/synced ]`,
  ].join('\n');
  // All hosts share the CPUs and the disk of one machine.
  const hogs = ['h1', 'h2', 'h3'].flatMap((host) =>
    Object.entries({ cpu: script, disk: writer }).map(([name, command]) => ({ host, name, command })),
  );
  for (const { host, name, command } of hogs) {
    const flags = ['--name', name, '--cpu-shares=262144', '--volume=/data'];
    await fixture.dockerOk(host, 'run', '-d', ...flags, fixture.image, 'sh', '-c', command);
  }
  const before = await state();
  expect(before).toMatchObject({
    nodes: fixture.lab.hosts.map((): unknown => [expect.any(Number), 'ready']),
  });
  await Promise.all(hogs.map(({ host, name }) => fixture.dockerOk(host, 'exec', name, 'touch', '/start')));

  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length;
  const [startMs, startIdleMs] = [performance.now(), idleMs()];
  for (let round = 0; performance.now() - startMs < SATURATION_S * 1000; round += 1) {
    // Each change is a write to the Raft log.
    await fixture.dockerOk('h1', 'service', 'update', '-d', `--label-add=round=${round}`, 'large');
    expect(await state()).toEqual(before);
    await delay(500);
  }
  expect((idleMs() - startIdleMs) / (performance.now() - startMs)).toBeLessThan(0.25);
  for (const { host, name } of hogs) {
    expect(await fixture.dockerOk(host, 'wait', name)).toBe('0');
  }
  expect(await state()).toEqual(before);
});
