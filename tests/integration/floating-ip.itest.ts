import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import type { FloatingIpView } from '@skep/contract';
import { MockProvider } from '@skep/controlplane/testing';
import { must, mustCall, run } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';
import { listenInLab } from './lab-servers.ts';
import { createWeb } from './traffic/web-service.ts';

const fixture = new LabFixture({ hosts: 3, managers: 3, readsHistory: true });
const HOSTS = ['h1', 'h2', 'h3'];
const WAIT = { timeout: 60_000, interval: 250 };
const TIMEOUT_MS = 180_000;
const BEYOND_HEARTBEATS_MS = 4000;
const HEALTHY = ['holding', 'standby', 'standby'];

const host = (name: string) => fixture.lab.host(name);
const otherThan = (name: string): string => HOSTS.find((each) => each !== name) ?? '';
const inHost = (name: string, script: string) => run(host(name).enter(['sh', '-c', script]));
const pidFile = (name: string, path: string): string => join(host(name).paths.runRoot, path);

/** Signals the process group in a PID file of a host. */
async function signalGroup(name: string, path: string, signal: string): Promise<void> {
  const [pid = ''] = readFileSync(pidFile(name, path), 'utf8').split(' ');
  await must(host(name).enter(['kill', `-${signal}`, '--', `-${pid}`]));
}

/** Starts swarmd, and waits until it has a session with the leader. */
async function startSession(name: string): Promise<void> {
  const before = host(name).sessionCount;
  await host(name).startAgent();
  await expect.poll(() => host(name).sessionCount, WAIT).toBeGreaterThan(before);
}

/** Returns the running hosts whose kernel has the address. */
async function hostsWith(address: string): Promise<string[]> {
  const up = HOSTS.filter((name) => host(name).isUp);
  const outputs = await Promise.all(up.map((name) => inHost(name, `ip -4 -o address show to ${address}`)));
  return up.filter((_, index) => outputs[index]?.stdout !== '');
}

async function view(via = 'h1'): Promise<FloatingIpView> {
  const request = { method: 'GET', path: '/api/v1/proxy/floating-ip' } as const;
  return ((await mustCall(host(via).paths.apiSocket, request)) as { item: FloatingIpView }).item;
}

const codes = async (via?: string): Promise<string[]> => (await view(via)).problems.map(({ code }) => code);

/** Waits until the leader reports these states, and returns the holder. */
async function settled(states = HEALTHY, via = 'h1'): Promise<string> {
  let nodes: FloatingIpView['nodes'] = [];
  const current = async () => (nodes = (await view(via)).nodes).map(({ state }) => state).sort();
  await expect.poll(current, WAIT).toEqual(states.toSorted());
  return nodes.find(({ state }) => state === 'holding')?.name ?? '';
}

/** Waits until the leader and the kernels agree on one holder. */
async function expectOneHolder(address: string): Promise<void> {
  const agree = async () => (await settled()) === (await hostsWith(address)).join();
  await expect.poll(agree, WAIT).toBe(true);
}

/** A client that keeps requesting the domain on an address. */
function startClient(address: string) {
  const script = fileURLToPath(new URL('traffic/gap-client.ts', import.meta.url));
  const [program = '', ...args] = fixture.lab.client([process.execPath, '--no-warnings', script, address]);
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout });
  const take = async (): Promise<{ gapMs: number; failures: number }> => {
    child.stdin.write('\n');
    const [line] = (await once(lines, 'line')) as [string];
    return JSON.parse(line) as { gapMs: number; failures: number };
  };
  return {
    stop: () => void child.stdin.end(),
    /** Returns the longest time without a successful request while `fault` runs. */
    async gapDuring(title: string, fault: () => Promise<unknown>): Promise<number> {
      await take();
      await fault();
      const { gapMs, failures } = await take();
      process.stdout.write(
        `${title}: longest gap ${String(gapMs)} ms, ${String(failures)} failed requests\n`,
      );
      return gapMs;
    },
  };
}

async function expectMeshPort(address: string): Promise<void> {
  const curl = ['curl', '--fail', '--silent', '--max-time', '2', `http://${address}:8080/`];
  await expect.poll(async () => (await fixture.client(...curl)).exitCode, WAIT).toBe(0);
}

async function expectNothingLeft(name: string): Promise<void> {
  const left = async () => (await inHost(name, "pgrep -l keepalived; ip -o address | grep ':skep'")).stdout;
  await expect.poll(left, WAIT).toBe('');
  await expect.poll(() => existsSync(pidFile(name, 'floating-ip')), WAIT).toBe(false);
}

beforeAll(async () => {
  await createWeb(host('h1'));
  await fixture.waitReplicas('h1', 'web', '3/3');
}, TIMEOUT_MS);

describe('with VRRP', { timeout: TIMEOUT_MS }, () => {
  let address = '';
  let client: ReturnType<typeof startClient>;
  beforeAll(() => {
    address = host('h1').paths.address.replace(/\d+$/, '222');
    client = startClient(address);
    return () => client.stop();
  });

  test('one node takes the address, and serves domains and published ports on it', async () => {
    const taken = await fixture.swarm('h1', 'floating-ip set', host('h2').paths.address);
    expect(taken.stderr).toContain('is an address of node h2');
    await fixture.swarmOk('h1', 'floating-ip set', address);
    const holder = await settled();
    expect(await hostsWith(address)).toEqual([holder]);
    expect(await fixture.swarmOk('h1', 'floating-ip status')).toMatch(
      new RegExp(`${holder} +holding +${address}`),
    );
    await expectMeshPort(address);
  });

  test('the holder keeps it without swarmd, and does not report it as its own', async () => {
    const holder = await settled();
    const via = otherThan(holder);
    const keepalived = () => readFileSync(pidFile(holder, 'floating-ip/keepalived.pid'), 'utf8');
    const before = keepalived();
    const gapMs = await client.gapDuring('restart of swarmd', async () => {
      await host(holder).killAgent();
      await expect.poll(() => codes(via), WAIT).toEqual(['floatingIp.disconnected']);
      await host(holder).startAgent();
      expect(await settled()).toBe(holder);
    });
    expect(gapMs).toBeLessThan(3000);
    expect(keepalived()).toBe(before);
    expect(await fixture.dockerOk(via, 'node inspect', holder)).not.toContain(address);
  });

  test('it leaves a drained node, and does not return', async () => {
    const holder = await settled();
    let next = '';
    const gapMs = await client.gapDuring('drain', async () => {
      await fixture.dockerOk('h1', 'node update --availability drain', holder);
      next = await settled(['drained', 'holding', 'standby']);
      await fixture.dockerOk('h1', 'node update --availability active', holder);
      expect(await settled()).toBe(next);
    });
    expect(gapMs).toBeLessThan(3000);
    const events = () => fixture.swarmOk('h1', 'events');
    await expect.poll(events, WAIT).toContain(`Floating IP ${address} moved to node ${next}`);
    await fixture.waitReplicas('h1', 'web', '3/3');
  });

  test('it leaves a node whose proxy hangs', async () => {
    const holder = await settled();
    const gapMs = await client.gapDuring('hung proxy', async () => {
      await signalGroup(holder, 'proxy/proxy.pid', 'STOP');
      await settled(['holding', 'standby', 'unhealthy']);
    });
    await signalGroup(holder, 'proxy/proxy.pid', 'CONT');
    expect(gapMs).toBeLessThan(15_000);
    expect(await settled()).not.toBe(holder);
  });

  test('a keepalived that is killed leaves no second holder', async () => {
    const holder = await settled();
    const keepalived = () => readFileSync(pidFile(holder, 'floating-ip/keepalived.pid'), 'utf8');
    const before = keepalived();
    await client.gapDuring('killed keepalived', async () => {
      await signalGroup(holder, 'floating-ip/keepalived.pid', 'KILL');
      await expect.poll(keepalived, WAIT).not.toBe(before);
      await expectOneHolder(address);
    });
  });

  test('a firewall that drops VRRP is reported', async () => {
    const standby = otherThan(await settled());
    const rules =
      'add table ip test; add chain ip test input { type filter hook input priority 0; policy drop; }';
    await must(
      host(standby).enter(['nft', `${rules}; add rule ip test input meta l4proto { tcp, udp, icmp } accept`]),
    );
    const messages = async () => (await view()).nodes.map(({ message }) => message).join();
    await expect
      .poll(messages, WAIT)
      .toContain(`The firewall of ${standby} drops VRRP in chain "ip test input"`);
    await must(host(standby).enter(['nft', 'add rule ip test input meta l4proto 112 accept']));
    await expect.poll(messages, WAIT).not.toContain('firewall');
    await must(host(standby).enter(['nft', 'delete table ip test']));
    await expectOneHolder(address);
  });

  test('a change of the peers does not move it', async () => {
    const holder = await settled();
    const gapMs = await client.gapDuring('change of peers', async () => {
      await fixture.dockerOk('h1', 'node update --label-add edge', holder);
      await fixture.swarmOk('h1', 'proxy update --node-label edge');
      expect(await settled(['holding'])).toBe(holder);
      expect(await codes()).toEqual(['floatingIp.noStandby']);
      await expectNothingLeft(otherThan(holder));
      await fixture.swarmOk('h1', 'proxy update --node-label', '');
      expect(await settled()).toBe(holder);
    });
    expect(gapMs).toBeLessThan(3000);
  });

  test('it survives a crash of the holder, and of the next one without a quorum', async () => {
    const first = await settled();
    let second = '';
    const gapMs = await client.gapDuring('crash', async () => {
      await fixture.lab.crash(first);
      second = await settled(['holding', 'standby', 'unreachable'], otherThan(first));
    });
    expect(gapMs).toBeLessThan(15_000);
    await client.gapDuring('crash without a quorum', async () => {
      await fixture.lab.crash(second);
      await expect.poll(() => hostsWith(address), WAIT).toHaveLength(1);
    });
    const [last] = await hostsWith(address);
    await Promise.all([fixture.lab.start(first), fixture.lab.start(second)]);
    await fixture.waitReplicas('h1', 'web', '3/3');
    await expectOneHolder(address);
    expect(await hostsWith(address)).toEqual([last]);
  });

  test('removing it leaves no process and no address', async () => {
    await fixture.swarmOk('h1', 'floating-ip rm');
    await Promise.all(HOSTS.map(expectNothingLeft));
  });
});

describe('with a hook', { timeout: TIMEOUT_MS }, () => {
  const address = '203.0.113.7';
  const provider = new MockProvider();
  let client: ReturnType<typeof startClient>;
  beforeAll(async () => {
    await provider.listen(await listenInLab(fixture.lab, fixture.report.client.ip));
    client = startClient(address);
    provider.route = (id) =>
      must(
        fixture.lab.client(['ip', 'route', 'replace', address, 'via', host(`h${String(id)}`).paths.address]),
      );
  });
  afterAll(() => {
    client.stop();
    provider.close();
  });

  test('the leader assigns the address to one node', async () => {
    for (const name of HOSTS) {
      await fixture.dockerOk('h1', `node update --label-add server-id=${name.slice(1)}`, name);
    }
    const tokenFile = join(fixture.folder, 'token');
    writeFileSync(tokenFile, provider.token);
    const url = `${provider.url}/v1/floating_ips/4711`;
    await fixture.swarmOk(
      'h1',
      `floating-ip set ${address} --token-file ${tokenFile} --status-url ${url} --status-field floating_ip.server`,
      ...['--assign-url', `${url}/actions/assign`, '--assign-body', '{"server":{server-id}}'],
    );
    expect(await settled()).toBe(`h${provider.assigned.join()}`);
    await expectMeshPort(address);
  });

  test('it stays during a crash and a restart of swarmd, and leaves a drained node', async () => {
    const holder = await settled();
    // After a crash, swarmd has three heartbeats to return. A busy machine needs more than three seconds.
    await fixture.dockerOk('h1', 'swarm update --dispatcher-heartbeat 10s');
    await client.gapDuring('hook: crash of swarmd', async () => {
      await host(holder).killAgent();
      await startSession(holder);
      expect(await settled()).toBe(holder);
    });
    await fixture.dockerOk('h1', 'swarm update --dispatcher-heartbeat 1s');
    await client.gapDuring('hook: restart of swarmd', async () => {
      await host(holder).stopAgent();
      await delay(BEYOND_HEARTBEATS_MS);
      await startSession(holder);
      expect(await settled()).toBe(holder);
    });
    const gapMs = await client.gapDuring('hook: drain', async () => {
      await fixture.dockerOk('h1', 'node update --availability drain', holder);
      await settled(['drained', 'holding', 'standby']);
      await fixture.dockerOk('h1', 'node update --availability active', holder);
      expect(await settled()).not.toBe(holder);
    });
    expect(gapMs).toBeLessThan(3000);
    expect(provider.assigned).toHaveLength(2);
    await fixture.waitReplicas('h1', 'web', '3/3');
  });

  test('it leaves a node whose proxy hangs', async () => {
    const holder = await settled();
    await client.gapDuring('hook: hung proxy', async () => {
      await signalGroup(holder, 'proxy/proxy.pid', 'STOP');
      await settled(['holding', 'standby', 'unhealthy']);
    });
    await signalGroup(holder, 'proxy/proxy.pid', 'CONT');
    expect(await settled()).not.toBe(holder);
  });

  test('it survives a crash of the holder, and a node that leaves the swarm removes it', async () => {
    const holder = await settled();
    await client.gapDuring('hook: crash', async () => {
      await fixture.lab.crash(holder);
      await settled(['holding', 'standby', 'unreachable'], otherThan(holder));
    });
    await fixture.lab.start(holder);
    await settled(HEALTHY, otherThan(holder));
    await fixture.swarmOk(holder, 'leave --force');
    await expectNothingLeft(holder);
  });
});
