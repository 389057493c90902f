import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, onTestFinished, test, vi } from 'vitest';

import type { EngineContext } from '../../context/engine-context.ts';
import type { ContainerEntry } from '../../state/container-record.ts';
import { freeze } from '../process/control.ts';
import { HealthMonitor, nextHealth, type HealthMonitorOptions } from './health-monitor.ts';

describe('health', () => {
  const probe = (exitCode: number): Parameters<typeof nextHealth>[1] => ({
    startedAtMs: 0,
    finishedAtMs: 1,
    exitCode,
    output: '',
  });
  const starting = { status: 'starting', failingStreak: 0, log: [] } as const;

  test('becomes unhealthy after the configured retries, and ignores failures in the start period', () => {
    const options = { retries: 2, isInStartPeriod: false };
    const once = nextHealth(starting, probe(1), options);
    expect(once).toMatchObject({ status: 'starting', failingStreak: 1 });
    expect(nextHealth(once, probe(1), options)).toMatchObject({ status: 'unhealthy', failingStreak: 2 });
    expect(nextHealth(once, probe(0), options)).toMatchObject({ status: 'healthy', failingStreak: 0 });
    expect(nextHealth(starting, probe(1), { ...options, isInStartPeriod: true })).toMatchObject({
      failingStreak: 0,
    });
  });
});

test('ignores the timeout of a probe that started while the kernel was freezing the container', async () => {
  const cgroup = mkdtempSync(join(tmpdir(), 'skep-freeze-'));
  const healthcheck = { test: ['CMD', 'true'], intervalMs: 1, startPeriodMs: 0, retries: 1 };
  const state = { status: 'running', startedAtMs: 0 };
  const entry = {
    record: { id: '', config: {}, effective: { healthcheck }, state },
  } as unknown as ContainerEntry;
  const context = {
    cgroups: { version: 2, hierarchies: { unified: cgroup } },
    cgroupParent: '/',
    containers: { updateState: vi.fn() },
  } as unknown as EngineContext;
  writeFileSync(join(cgroup, 'cgroup.events'), 'frozen 0\n');
  const freezing = freeze(context, entry);
  const run = vi
    .fn()
    .mockResolvedValue({ exitCode: 0, output: '' })
    .mockImplementationOnce(async () => {
      writeFileSync(join(cgroup, 'cgroup.events'), 'frozen 1\n');
      await freezing;
      return { isTimedOut: true };
    });
  const firstChange = Promise.withResolvers<string>();
  const onChange: HealthMonitorOptions['onChange'] = (_, status) => firstChange.resolve(status);
  const monitor = new HealthMonitor({ execs: { run }, onChange } as unknown as HealthMonitorOptions);
  onTestFinished(() => {
    monitor.close();
    rmSync(cgroup, { recursive: true });
  });
  monitor.start(entry);
  expect(await firstChange.promise).toBe('healthy');
});
