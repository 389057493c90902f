import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, rmdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

import { pino } from 'pino';
import { describe, expect, onTestFinished, test } from 'vitest';

import { spawn, waitForExit } from '@skep/io/process';

import { observeCgroups, parseMemberships } from '../../engine/runtime/cgroup-host.ts';
import { readPidFile } from '../../process/process-record.ts';
import { ProcessGuard } from './process-guard.ts';

const host = observeCgroups();
const memberships = parseMemberships(readFileSync('/proc/self/cgroup', 'utf8'));
const POLL = { timeout: 20_000 };

/** A hybrid host has both versions. */
const HIERARCHIES = [
  {
    name: 'v1',
    root: host.hierarchies['freezer'],
    controller: 'freezer',
    freeze: ['freezer.state', 'FROZEN'],
  },
  {
    name: 'v2',
    root: host.hierarchies['unified'] ?? '/sys/fs/cgroup/unified',
    freeze: ['cgroup.freeze', '1'],
  },
].filter(({ root }) => existsSync(root ?? ''));

describe.each(HIERARCHIES)(
  'on cgroup $name',
  ({ root = '', controller, freeze: [file = '', frozen = ''] }) => {
    /** Creates a guard, and a process in a child of the cgroup that it is to watch. */
    function setUp() {
      const directory = mkdtempSync(join(tmpdir(), 'leases-'));
      const own = memberships.find(({ controllers }) => controllers[0] === controller)?.path ?? '/';
      const cgroup = join(root, own, `skep-test-${basename(directory)}`);
      const nested = join(cgroup, 'nested');
      mkdirSync(nested, { recursive: true });
      const child = spawn('sleep', ['600'], { stdio: 'ignore' });
      const exit = waitForExit(child).then(() => child.signalCode);
      writeFileSync(join(nested, 'cgroup.procs'), String(child.pid));
      const options = { directory, adopt: () => undefined, log: pino({ level: 'silent' }) };
      const guardProcess = () => readPidFile(join(directory, 'task', 'pid'));
      onTestFinished(async () => {
        child.kill('SIGKILL');
        await exit;
        [nested, cgroup].forEach((path) => rmdirSync(path));
        await expect.poll(guardProcess, POLL).toBeUndefined();
        rmSync(directory, { recursive: true });
      });
      return { guard: new ProcessGuard(options), options, cgroup, nested, child, exit, guardProcess };
    }

    test('kills a frozen container at its last deadline, and not before', async () => {
      const { guard, cgroup, nested, exit } = setUp();
      guard.setDeadline('task', guard.nowMs() + 60_000);
      await guard.watch('task', cgroup);
      [cgroup, nested].forEach((path) => writeFileSync(join(path, file), frozen));
      const deadlineMs = guard.nowMs() + 1_200;
      guard.setDeadline('task', deadlineMs);
      expect(guard.hasKilled('task')).toBe(false);

      expect(await exit).toBe('SIGKILL');
      expect(guard.nowMs()).toBeGreaterThanOrEqual(deadlineMs);
      expect(guard.hasKilled('task')).toBe(true);
    });

    test('kills a container whose lease was released', async () => {
      const { guard, cgroup, exit } = setUp();
      guard.setDeadline('task', guard.nowMs() + 600_000);
      await guard.watch('task', cgroup);
      guard.release('task');
      expect(await exit).toBe('SIGKILL');
    });

    test('the next swarmd finds the deadline, and restarts a guard process that was killed', async () => {
      const { guard, options, cgroup, exit, guardProcess } = setUp();
      const deadlineMs = guard.nowMs() + 600_000;
      guard.setDeadline('task', deadlineMs);
      await guard.watch('task', cgroup);
      process.kill(guardProcess()!.pid, 'SIGKILL');
      await expect.poll(guardProcess, POLL).toBeUndefined();

      const next = new ProcessGuard(options);
      expect(next.load()).toEqual(new Map([['task', deadlineMs]]));
      next.setDeadline('task', 0);
      expect(await exit).toBe('SIGKILL');
    });

    test('does not claim an exit that preceded the deadline, and does not arm for an empty cgroup', async () => {
      const { guard, cgroup, child, exit, guardProcess } = setUp();
      guard.setDeadline('task', guard.nowMs() + 600_000);
      await guard.watch('task', cgroup);
      child.kill('SIGTERM');
      await exit;
      guard.setDeadline('task', 0);
      await expect.poll(guardProcess, POLL).toBeUndefined();
      expect(guard.hasKilled('task')).toBe(false);
      await expect(guard.watch('task', cgroup)).rejects.toThrow('found no process');
    });
  },
);
