import { execFileSync } from 'node:child_process';
import { closeSync, openSync, readFileSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { expect, onTestFinished, test } from 'vitest';

import { LabFixture } from './lab-fixture.ts';

const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });

/** Longer than the heartbeat timeout and the connection's keepalive. */
const STALL_MS = 10_000;

test('a node keeps its session while a file operation blocks the main thread of swarmd', async () => {
  const { agent } = fixture.lab.host('h2');
  const sessions = (): number => fixture.lab.host('h2').sessionCount;
  await fixture.dockerOk('h2', 'create', '--name', 'slow', fixture.image, 'true');
  // Opening a FIFO blocks like a write to a saturated disk.
  const path = await fixture.dockerOk('h2', 'inspect', '--format', '{{.HostnamePath}}', 'slow');
  const fifo = `/proc/${String(agent?.pid)}/root${path}`;
  rmSync(fifo, { force: true });
  execFileSync('mkfifo', [fifo]);
  const before = sessions();

  const start = fixture.docker('h2', 'start', 'slow');
  const waitChannel = (): string => readFileSync(`/proc/${String(agent?.pid)}/wchan`, 'utf8');
  await expect.poll(waitChannel).toMatch(/wait_for_partner|fifo_open/);
  await sleep(STALL_MS);
  const reader = openSync(fifo, 'r+');
  onTestFinished(() => closeSync(reader));
  await start;

  // The task needs the session, and its spec takes several parts.
  const env = ['A', 'B', 'C'].flatMap((name) => ['--env', `${name}=${'x'.repeat(100_000)}`]);
  await fixture.dockerOk(
    'h1',
    ...['service', 'create', '--detach', '--name', 'large', '--constraint', 'node.hostname==h2', ...env],
    ...[fixture.image, 'sleep', '1000000'],
  );
  await fixture.waitReplicas('h1', 'large', '1/1');
  expect(before).toBeGreaterThan(0);
  expect(sessions()).toBe(before);
});
