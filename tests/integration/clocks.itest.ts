import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, test, vi } from 'vitest';

import { testSize } from '@skep/kernel/testing';
import { waitUntil } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** Tests clock skew, and hosts that were off until their certificates expired. */
const fixture = new LabFixture({ hosts: 4, managers: 3, hasClocks: true, readsHistory: false });
vi.setConfig({ testTimeout: 300_000 });

const HOSTS = ['h1', 'h2', 'h3', 'h4'];
/** A clock jump takes effect within a second, and a node is down after three missed one-second heartbeats. */
const OBSERVE_MS = testSize({ gate: 5000, soak: 12_000 });
const WAIT = { timeoutMs: 120_000, everyMs: 300 };

function setClocks(offset: string, hosts: readonly string[] = HOSTS): void {
  hosts.forEach((name) => fixture.lab.host(name).clock.set(offset));
}

async function waitAllReady(): Promise<void> {
  await waitUntil('all hosts are Ready', async () => (await fixture.lab.readyNodes()) === 4, WAIT);
}

/** Returns the ID and node of each running task of a service. */
async function tasks(service: string): Promise<string[]> {
  const format = '{{.ID}} {{.Node}}';
  const rows = await fixture.dockerOk(
    'h1',
    ...['service', 'ps', service, '--filter', 'desired-state=running', '--format', format],
  );
  return rows.split('\n').sort();
}

/** Reports whether a host's certificate is valid for another 30 days, `days` after the machine's real time. */
function isValidAfter(name: string, days: number): boolean {
  const file = join(fixture.lab.host(name).paths.dataRoot, 'node', 'node.crt');
  const { validToDate } = new X509Certificate(readFileSync(file));
  return validToDate.getTime() > Date.now() + (days + 30) * 86_400_000;
}

async function waitRenewed(names: readonly string[], days: number): Promise<void> {
  await waitUntil(
    `${names.join(', ')} have renewed their certificates`,
    () => names.every((name) => isValidAfter(name, days)),
    WAIT,
  );
}

async function waitWritable(name: string): Promise<void> {
  await waitUntil(
    `config ${name} is taken`,
    async () => (await fixture.docker('h1', 'config', 'create', name, '/etc/hostname')).exitCode === 0,
    WAIT,
  );
}

describe('clocks', () => {
  test('a jump of an hour in either direction, on one or several hosts, reschedules no task', async () => {
    await fixture.dockerOk(
      'h1',
      ...['service', 'create', '--name', 'spread', '--replicas', '4', '--detach=false', '--quiet'],
      ...['--update-monitor', '1s', '--stop-grace-period', '1s', fixture.image, 'sleep', '1000000'],
    );
    const before = await tasks('spread');
    const leader = await fixture.leader('h1');
    const others = HOSTS.filter((name) => name !== leader);
    for (const [offset, hosts] of [
      ['+1h', [leader]],
      ['-1h', [leader]],
      ['+1h', others],
      ['-1h', HOSTS],
    ] as const) {
      setClocks('+0');
      setClocks(offset, hosts);
      await new Promise((resolve) => setTimeout(resolve, OBSERVE_MS));
      expect(await fixture.lab.readyNodes(), `${offset} on ${hosts.join(', ')}`).toBe(4);
      expect(await tasks('spread')).toEqual(before);
      await waitWritable(
        `at${offset.slice(1)}-${String(hosts.length)}-${offset.startsWith('+') ? 'on' : 'back'}`,
      );
    }
    setClocks('+0');
  });

  test('a host that was off for 100 days reconnects without rejoining', async () => {
    const running = HOSTS.slice(0, 3);
    await fixture.lab.crash('h4');
    setClocks('+100d');
    await waitRenewed(running, 100);
    await waitWritable('after-100-days');
    expect(isValidAfter('h4', 100)).toBe(false);
    await fixture.lab.start('h4');
    await waitAllReady();
    expect(isValidAfter('h4', 100)).toBe(true);
  });

  test('a cluster that was off for 100 days recovers with its services', async () => {
    await Promise.all(HOSTS.map((name) => fixture.lab.crash(name)));
    setClocks('+200d');
    await Promise.all(HOSTS.map((name) => fixture.lab.start(name)));
    // A new leader reports stale node states for a few seconds, so check the certificates first.
    await waitRenewed(HOSTS, 200);
    await waitAllReady();
    await waitWritable('after-200-days');
    await fixture.waitReplicas('h1', 'spread', '4/4');
  });

  test('certificates and tasks from the future recover after the clocks are corrected', async () => {
    await Promise.all(HOSTS.map((name) => fixture.lab.crash(name)));
    setClocks('+0');
    await Promise.all(HOSTS.map((name) => fixture.lab.start(name)));
    await waitUntil(
      'all certificates are reissued',
      () => !HOSTS.some((name) => isValidAfter(name, 100)),
      WAIT,
    );
    await waitAllReady();
    await waitWritable('after-correction');
    await fixture.dockerOk('h1', 'service', 'update', '--force', '--detach=false', '--quiet', 'spread');
    await fixture.waitReplicas('h1', 'spread', '4/4');
  });
});
