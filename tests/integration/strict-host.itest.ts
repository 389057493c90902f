import { chmodSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';

import { beforeAll, expect, test } from 'vitest';

import { LabFixture } from './lab-fixture.ts';

const fixture = new LabFixture({ hosts: 1, managers: 1, isBare: true });

/** Hardened servers set `umask 077`. Start swarmd with that umask and without its data directory. */
beforeAll(async () => {
  const host = fixture.lab.host('h1');
  await host.killAgent();
  rmSync(host.paths.dataRoot, { recursive: true });
  const before = process.umask(0o077);
  try {
    await host.startAgent();
  } finally {
    process.umask(before);
  }
});

test('init fails fast on a directory that the manager cannot access, and states the remedy', async () => {
  const parent = dirname(fixture.lab.host('h1').paths.dataRoot);
  chmodSync(parent, 0o700);
  const started = performance.now();
  const result = await fixture.swarm('h1', 'init', '--advertise-addr', '10.88.0.1');
  chmodSync(parent, 0o755);
  expect(result.exitCode).not.toBe(0);
  expect(result.stderr).toContain(`cannot access ${parent}; run chmod o+x ${parent}`);
  // Well below the one-minute startup timeout of a manager.
  expect(performance.now() - started).toBeLessThan(30_000);
});

test('the manager and non-root containers run under a strict umask', async () => {
  await fixture.swarmOk('h1', 'init', '--advertise-addr', '10.88.0.1');
  const program = [fixture.image, 'sleep', '1000'];
  const flags = ['--name', 'web', '--update-monitor', '1s', '--user', '1000'];
  await fixture.dockerOk('h1', 'service', 'create', ...flags, ...program);
  await fixture.waitReplicas('h1', 'web', '1/1');
});
