import { setTimeout as delay } from 'node:timers/promises';

import { assert, describe, expect, test, vi } from 'vitest';

import { testSize } from '@skep/kernel/testing';
import { mustCall, waitUntil } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';
import { trafficDuring, untilServed, type Traffic } from './traffic/traffic.ts';
import { createWeb, webTasks, type WebTask } from './traffic/web-service.ts';

/** A client calls a service while its tasks are replaced, moved and lost. Failures are counted by cause. */
const fixture = new LabFixture({ hosts: 4, managers: 3, readsHistory: false });
vi.setConfig({ testTimeout: 300_000 });
const HOSTS = ['h1', 'h2', 'h3', 'h4'];
/** At least one task for each host. */
const REPLICAS = testSize({ gate: 4, soak: 6 });
/** The host that receives the commands. */
let manager = 'h1';
const docker = (...args: string[]) => fixture.dockerOk(manager, ...args);
const runningTasks = (): Promise<WebTask[]> => webTasks(fixture.lab.host(manager));

const WAIT = { timeoutMs: 120_000, everyMs: 300 };

/** Waits until all replicas run, without the given task ids and hosts. */
async function waitRunningWithout(excluded: readonly string[]): Promise<void> {
  const isAllowed = ({ id, host }: WebTask): boolean => !excluded.includes(id) && !excluded.includes(host);
  await waitUntil(
    `${String(REPLICAS)} tasks run without [${excluded.join()}]`,
    async () => (await runningTasks()).filter(isAllowed).length === REPLICAS,
    WAIT,
  );
}

/** Waits until all stopping tasks have exited, because their exit can disturb traffic. */
async function waitForStoppingTasks(): Promise<void> {
  const socket = fixture.lab.host(manager).paths.dockerSocket;
  const isStopping = ({ DesiredState, Status }: ListedTask): boolean =>
    DesiredState !== 'running' && Status.State === 'running';
  await waitUntil(
    'no task is stopping',
    async () =>
      !((await mustCall(socket, { method: 'GET', path: '/tasks' })) as ListedTask[]).some(isStopping),
    WAIT,
  );
}

interface ListedTask {
  readonly DesiredState: string;
  readonly Status: { readonly State: string };
}

async function drain(name: string): Promise<void> {
  await docker('node', 'update', '--availability', 'drain', name);
  await waitRunningWithout([name]);
  await waitForStoppingTasks();
}

/** Removes a host as an operator does, and joins it as a new node with the same role. */
async function replaceHost(name: string): Promise<void> {
  const role = await docker('node', 'inspect', '--format', '{{.Spec.Role}}', name);
  await drain(name);
  if (role === 'manager') {
    await docker('node', 'demote', name);
    await waitUntil(`${name} is a worker`, () => isWorker(name), WAIT);
  }
  await fixture.dockerOk(name, 'swarm', 'leave');
  await docker('node', 'rm', '--force', name);
  const token = await docker('swarm', 'join-token', '--quiet', role);
  const address = (host: string): string => fixture.lab.host(host).paths.address;
  const addressArgs = ['--advertise-addr', address(name), `${address(manager)}:2377`];
  await fixture.dockerOk(name, 'swarm', 'join', '--token', token, ...addressArgs);
  await waitUntil('four hosts are Ready', async () => (await fixture.lab.readyNodes()) === 4, WAIT);
}

async function isWorker(name: string): Promise<boolean> {
  const socket = fixture.lab.host(name).paths.dockerSocket;
  const info = await mustCall(socket, { method: 'GET', path: '/info' }).catch(() => undefined);
  return (info as { Swarm: { ControlAvailable: boolean } } | undefined)?.Swarm.ControlAvailable === false;
}

function expectResponses(traffic: Traffic): void {
  for (const tally of Object.values(traffic)) {
    expect(tally.succeeded, JSON.stringify(traffic)).toBeGreaterThan(50);
  }
}

/** Planned changes fail no request. Only datagrams may be lost, at the moment when their task ends. */
function expectNoFailure(traffic: Traffic): void {
  const { http, kept, domain, tcp, udp } = traffic;
  expect(domain.failed).toEqual({});
  expect({ http: http.failed, kept: kept.failed, tcp: tcp.failed }).toEqual({ http: {}, kept: {}, tcp: {} });
  const lost = Object.values(udp.failed).reduce((sum, count) => sum + count, 0);
  expect(lost / (udp.succeeded + lost), JSON.stringify(udp)).toBeLessThan(0.03);
  // Gaps of over a second occur on a loaded machine.
  expect(udp.silentMs, JSON.stringify(udp)).toBeLessThan(2_000);
  expectResponses(traffic);
}

async function startWeb({ isEven = false } = {}): Promise<void> {
  await createWeb(fixture.lab.host(manager), { replicas: REPLICAS, isEven });
  await waitRunningWithout([]);
  await untilServed(fixture.lab, HOSTS);
}

describe('traffic continues', () => {
  test('while a service is healthy on four hosts', async () => {
    await startWeb();
    expectNoFailure(await trafficDuring(fixture.lab, HOSTS));
  });

  test.each(['stop-first', 'start-first'])('through an update, %s', async (order) => {
    const before = (await runningTasks()).map(({ id }) => id);
    const traffic = await trafficDuring(fixture.lab, HOSTS, async () => {
      await docker('service', 'update', '--quiet', '--detach', '--force', '--update-order', order, 'web');
      await waitRunningWithout(before);
      await waitForStoppingTasks();
    });
    expectNoFailure(traffic);
  });

  test('while the service is scaled down and up', async () => {
    const traffic = await trafficDuring(fixture.lab, HOSTS, async () => {
      for (const replicas of testSize({ gate: [1, REPLICAS], soak: [2, REPLICAS, 1, REPLICAS] }).map(
        String,
      )) {
        await docker('service', 'scale', '--detach', `web=${replicas}`);
        await fixture.waitReplicas(manager, 'web', `${replicas}/${replicas}`);
      }
    });
    expectNoFailure(traffic);
  });

  test('while a host is drained, through that host too', async () => {
    expect((await runningTasks()).map(({ host }) => host)).toContain('h4');
    const traffic = await trafficDuring(fixture.lab, ['h1', 'h3', 'h4'], async () => {
      await drain('h4');
      await docker('node', 'update', '--availability', 'active', 'h4');
    });
    expectNoFailure(traffic);
  });

  test('while the service is rebalanced onto the host that has returned', async () => {
    const hostsOf = async (): Promise<string[]> => (await runningTasks()).map(({ host }) => host);
    expect(await hostsOf()).not.toContain('h4');
    const traffic = await trafficDuring(fixture.lab, HOSTS, async () => {
      expect(await fixture.swarmOk(manager, 'rebalance', '--yes')).toMatch(/web\.\d +h\d +h4/);
    });
    expectNoFailure(traffic);
    expect(new Set(await hostsOf())).toEqual(new Set(HOSTS));
    expect(await fixture.swarmOk(manager, 'rebalance', '--dry-run')).toContain('No tasks to move.');
  });

  test('while every host is replaced, one after the other', async () => {
    for (const name of HOSTS) {
      const others = HOSTS.filter((other) => other !== name);
      manager = others[0] ?? '';
      const traffic = await trafficDuring(fixture.lab, others, () => replaceHost(name));
      expectNoFailure(traffic);
      await untilServed(fixture.lab, [name]);
    }
    const roles = await docker('node', 'ls', '--format', '{{.Hostname}} {{.Status}} {{.ManagerStatus}}');
    expect(roles.split('\n').map((line) => line.replace(/ (Reachable|Leader)$/, ' manager').trim())).toEqual(
      ['h1 Ready manager', 'h2 Ready manager', 'h3 Ready manager', 'h4 Ready'].sort(),
    );
  });

  test.each(['crashes', 'is cut off'])(
    'when a host %s: the others respond again within seconds, and no client waits forever',
    async (fault) => {
      // The scheduler avoids a host on which tasks of a service have just failed, so each case needs a new service.
      await docker('service', 'rm', 'web');
      await waitForStoppingTasks();
      // Every host sends connections to the tasks of every other host, so the loss affects all of them.
      await startWeb({ isEven: true });
      expect((await runningTasks()).map(({ host }) => host)).toContain('h4');
      const rest = ['h1', 'h2', 'h3'];
      const [injectFault, recover] =
        fault === 'crashes'
          ? [() => fixture.lab.crash('h4'), () => fixture.lab.start('h4')]
          : [
              () => fixture.lab.switch.partition(['h4'], [...rest, 'client']),
              () => fixture.lab.switch.heal(),
            ];
      try {
        const traffic = await trafficDuring(fixture.lab, rest, async () => {
          await injectFault();
          await waitRunningWithout(['h4']);
        });
        process.stdout.write(`a host ${fault}: ${JSON.stringify(traffic)}\n`);
        expectResponses(traffic);
        for (const tally of Object.values(traffic)) {
          expect(tally.silentMs, JSON.stringify(traffic)).toBeLessThan(15_000);
        }
        expectNoFailure(await trafficDuring(fixture.lab, rest));
      } finally {
        await recover();
      }
      await waitUntil('h4 is back', async () => (await fixture.lab.readyNodes()) === 4, WAIT);
      await untilServed(fixture.lab, ['h4']);
      expectNoFailure(await trafficDuring(fixture.lab, HOSTS, waitForStoppingTasks));
    },
  );

  test('when tasks stop and one host learns of it late', async () => {
    // The paused host must not be marked as down.
    await docker('swarm', 'update', '--dispatcher-heartbeat', '10s');
    const { agent } = fixture.lab.host('h4');
    assert(agent !== undefined);
    const traffic = await trafficDuring(fixture.lab, ['h4'], async () => {
      process.kill(agent.pid, 'SIGSTOP');
      try {
        await docker('service', 'scale', '--detach', 'web=1');
        await delay(1200);
      } finally {
        process.kill(agent.pid, 'SIGCONT');
      }
      await waitForStoppingTasks();
    });
    expectNoFailure(traffic);
  });
});
