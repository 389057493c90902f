import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { beforeAll, describe, expect, test, vi } from 'vitest';

import { testSize } from '@skep/kernel/testing';
import { mustCall, waitUntil } from '@skep/lab';

import { runningContainers, taskIds, waitSettled } from './cluster-view.ts';
import { databaseService } from './database-stack.ts';
import { LabFixture } from './lab-fixture.ts';
import { trafficDuring, untilServed } from './traffic/traffic.ts';
import { createWeb, webTasks } from './traffic/web-service.ts';

/** The availability budgets: a network interruption restarts nothing, and a lost control connection fails no request. */
const HOSTS = Array.from({ length: testSize({ gate: 5, soak: 30 }) }, (_, index) => `h${String(index + 1)}`);
const INTERRUPTION_MS = testSize({ gate: 6_000, soak: 60_000 });
/** h2 and h3 are workers until the last tests. */
const MANAGERS = ['h1', 'h2', 'h3'];

const fixture = new LabFixture({
  hosts: HOSTS.length,
  managers: 1,
  readsHistory: false,
});
vi.setConfig({ testTimeout: 400_000, hookTimeout: 400_000 });

/** The worker that runs a task of every kind. */
let worker = '';

const hostsExcept = (group: readonly string[]): string[] => HOSTS.filter((name) => !group.includes(name));

function stackFile(): string {
  const idle = { image: fixture.image, command: ['sleep', '99999'], stop_signal: 'SIGKILL' };
  const placement = { constraints: [`node.hostname == ${worker}`] };
  return JSON.stringify({
    services: {
      replicated: { ...idle, deploy: { replicas: 2 * HOSTS.length } },
      global: { ...idle, deploy: { mode: 'global' } },
      pinned: { ...idle, deploy: { placement } },
      job: { ...idle, deploy: { placement, mode: 'replicated-job', restart_policy: { condition: 'none' } } },
      db: {
        ...databaseService(fixture.image),
        deploy: { placement: { constraints: ['node.labels.db == yes'] } },
      },
    },
    volumes: { data: {} },
  });
}

beforeAll(async () => {
  const { lab, folder } = fixture;
  await createWeb(lab.host('h1'), { replicas: 5, isEven: true });
  await fixture.waitReplicas('h1', 'web', '5/5');
  worker = (await webTasks(lab.host('h1'))).find(({ host }) => !MANAGERS.includes(host))?.host ?? '';
  await fixture.dockerOk('h1', 'node update --label-add db=yes', worker);
  writeFileSync(join(folder, 'stack.json'), stackFile());
  await fixture.swarmOk('h1', 'stack deploy --detach app -c', join(folder, 'stack.json'));
  await waitSettled(lab);
  // From now on, only its volume keeps the database on the worker.
  await fixture.dockerOk('h1', 'node update --label-add db=yes h1');
  expect(new Set((await runningContainers([lab.host(worker)])).map(({ service }) => service))).toEqual(
    new Set(['web', 'app_replicated', 'app_global', 'app_pinned', 'app_job', 'app_db']),
  );
});

/** Whether the manager on `host` reports a node that is not ready. */
async function reportsLostNode(host: string): Promise<boolean> {
  const request = { method: 'GET', path: '/api/v1/nodes' };
  const { items } = (await mustCall(fixture.lab.host(host).paths.apiSocket, request)) as {
    readonly items: readonly { readonly status: { readonly state: string } }[];
  };
  return items.some(({ status }) => status.state !== 'ready');
}

/** Separates `group` from the other hosts, at least until the manager on `observer` has noticed. */
async function expectSameContainers(
  group: readonly string[],
  observer: string,
  isControlOnly = false,
): Promise<void> {
  const { lab } = fixture;
  const before = await runningContainers(lab.hosts);
  await lab.switch.partition(group, hostsExcept(group), { isControlOnly });
  try {
    await delay(INTERRUPTION_MS);
    await expect.poll(() => reportsLostNode(observer)).toBe(true);
  } finally {
    await lab.switch.heal();
  }
  await waitSettled(lab);
  expect(await runningContainers(lab.hosts)).toEqual(before);
}

/** No request through `entryHosts` fails during `fault`, and no task is created. */
async function expectHarmless(entryHosts: readonly string[], fault: () => Promise<void>): Promise<void> {
  const { lab } = fixture;
  await untilServed(lab, entryHosts);
  const before = await taskIds(lab);
  const traffic = await trafficDuring(lab, entryHosts, fault);
  expect((await taskIds(lab)).filter((id) => !before.includes(id))).toEqual([]);
  for (const [kind, { failed, succeeded }] of Object.entries(traffic)) {
    expect(failed, kind).toEqual({});
    expect(succeeded, kind).toBeGreaterThan(50);
  }
}

async function expectHarmlessControlCut(group: readonly string[], observer: string): Promise<void> {
  const entryHosts = [...new Set([observer, worker, ...group])];
  await expectHarmless(entryHosts, () => expectSameContainers(group, observer, true));
}

/** Stops only the main thread of a manager during `work`, as a long garbage collection or a deadlock does. */
async function withStalledMainThread(host: string, work: () => Promise<unknown>): Promise<void> {
  const program = `
import ctypes, sys
PTRACE_SEIZE, PTRACE_INTERRUPT = 0x4206, 0x4207
for request in PTRACE_SEIZE, PTRACE_INTERRUPT:
    assert ctypes.CDLL(None).ptrace(request, int(sys.argv[1]), None, None) == 0
sys.stdin.read()`;
  const pid = String(fixture.lab.host(host).manager?.pid);
  const tracer = spawn('python3', ['-c', program, pid], { stdio: ['pipe', 'inherit', 'inherit'] });
  const exited = once(tracer, 'exit');
  try {
    await expect.poll(() => readFileSync(`/proc/${pid}/status`, 'utf8')).toContain('tracing stop');
    await work();
  } finally {
    tracer.stdin.end();
    await exited;
  }
}

async function expectHarmlessStall(leader: string, work: () => Promise<unknown>): Promise<void> {
  const { lab } = fixture;
  const containers = await runningContainers(lab.hosts);
  await expectHarmless(MANAGERS, async () => {
    await withStalledMainThread(leader, work);
    await waitSettled(lab);
  });
  expect(await runningContainers(lab.hosts)).toEqual(containers);
}

describe('with one manager', () => {
  test.each([
    ['one worker', (): string[] => [worker]],
    ['the leader', (): string[] => ['h1']],
  ])('no request fails and no task is created while %s has no control connection', async (_, group) => {
    await expectHarmlessControlCut(group(), 'h1');
  });

  test.each([
    ['one worker', (): string[] => [worker]],
    ['most workers', (): string[] => hostsExcept(['h1', 'h2'])],
    ['the leader', (): string[] => ['h1']],
  ])('the same containers run after a partition of %s', async (_, group) => {
    await expectSameContainers(group(), 'h1');
  });
});

describe('with three managers', () => {
  beforeAll(async () => {
    await fixture.dockerOk('h1', 'node promote h2 h3');
    const statuses = (): Promise<string> => fixture.dockerOk('h1', 'node ls --format {{.ManagerStatus}}');
    const haveJoined = async (): Promise<boolean> =>
      (await statuses()).match(/Leader|Reachable/g)?.length === MANAGERS.length;
    await waitUntil('all managers are reachable', haveJoined, { timeoutMs: 120_000, everyMs: 500 });
    await waitSettled(fixture.lab);
  });

  test.each([
    [
      'no request fails and no task is created while the leader has no control connection',
      expectHarmlessControlCut,
    ],
    ['the same containers run after a partition of the leader', expectSameContainers],
  ])('%s', async (_, expectBudget) => {
    const leader = await fixture.leader('h1');
    await expectBudget([leader], leader === 'h1' ? 'h2' : 'h1');
  });

  test('a leader whose main thread stalls for 10 seconds stays the leader, and replaces no task', async () => {
    const leader = await fixture.leader('h1');
    await expectHarmlessStall(leader, () => delay(10_000));
    expect(await fixture.leader('h1')).toBe(leader);
  });

  test('another manager replaces a leader whose main thread hangs, and replaces no task', async () => {
    const leader = await fixture.leader('h1');
    const other = leader === 'h1' ? 'h2' : 'h1';
    const acceptsChanges = async (): Promise<boolean> =>
      (await fixture.docker(other, 'node', 'update', '--label-add', 'stall=over', worker)).exitCode === 0;
    await expectHarmlessStall(leader, async () => {
      await waitUntil('a change succeeds', acceptsChanges, { timeoutMs: 90_000, everyMs: 1000 });
      // The new leader has time to give up on nodes.
      await delay(10_000);
      expect(await reportsLostNode(other)).toBe(false);
    });
    expect(await fixture.leader(leader)).not.toBe(leader);
  });
});
