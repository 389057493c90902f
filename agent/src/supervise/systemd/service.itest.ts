import { spawn } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  rmdirSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { SwarmdFixture } from '../../docker-api/testing/swarmd-fixture.ts';
import { observeCgroups } from '../../engine/runtime/cgroup-host.ts';
import { isProcessAlive, recordProcess } from '../../process/process-record.ts';
import { DatagramListener } from '../testing/datagram-listener.ts';
import { ServiceCgroup } from './service-cgroup.ts';
import { probeSocket } from './watchdog.ts';

const MAIN = fileURLToPath(new URL('../../main.ts', import.meta.url));
const ACTIVATE = '/usr/bin/systemd-socket-activate';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-service-'));
});
afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

async function until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  const end = performance.now() + 30_000;
  while (!(await condition())) {
    if (performance.now() > end) {
      throw new Error(`timed out waiting for ${what}`);
    }
    await delay(20);
  }
}

test.skipIf(!existsSync(ACTIVATE))(
  'serves activated sockets, keeps them on exit, and notifies systemd',
  async () => {
    const run = join(folder, 'run');
    mkdirSync(run);
    const docker = join(run, 'docker.sock');
    const local = join(run, 'skep.sock');
    const systemd = new DatagramListener(join(folder, 'notify'));
    const swarmd = spawn(
      'unshare',
      [
        ...['--mount', '--net', '--propagation', 'private', ACTIVATE],
        ...[`--listen=${docker}`, `--listen=${local}`, `--setenv=NOTIFY_SOCKET=${join(folder, 'notify')}`],
        ...[process.execPath, '--disable-warning=ExperimentalWarning', '--max-semi-space-size=2', MAIN],
        ...[`--data-root=${folder}/data`, `--run-root=${run}`, '--cgroup-parent=/skep-service-test'],
        ...['--config=/dev/null', '--manager-bin=none', '--hostname=s1'],
      ],
      { stdio: ['ignore', 'ignore', 'pipe'] },
    );
    let stderr = '';
    swarmd.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
    const notifications: string[] = [];
    try {
      await until('the sockets', () => existsSync(local));
      const { ino } = statSync(docker);
      // The first request activates swarmd and waits for it.
      await probeSocket(docker, '/_ping');
      await probeSocket(local, '/local/v1/info');
      await until('its status', () => {
        notifications.push(...systemd.take());
        return notifications.some((each) => each.startsWith('STATUS=Running'));
      });
      expect(notifications).toContain('READY=1');
      expect(notifications.at(-1)).toBe('STATUS=Running 0 containers; not in a cluster');
      const exited = new Promise((resolve) => swarmd.once('close', resolve));
      swarmd.kill('SIGTERM');
      await exited;
      expect(systemd.take()).toContain('STOPPING=1');
      expect(statSync(docker).ino).toBe(ino);
      expect(existsSync(local)).toBe(true);
    } catch (error) {
      throw new Error(`swarmd log: ${stderr.slice(-2000)}`, { cause: error });
    } finally {
      swarmd.kill('SIGKILL');
      systemd.close();
    }
  },
);

/** A workload that writes a file to its volume on its stop signal, then exits cleanly. */
const DATABASE = 'trap "sleep 0.5; echo flushed > /data/goodbye; exit" USR1; while :; do sleep 0.05; done';

test('stops containers gracefully on host shutdown, and restarts them at the next start', async () => {
  const systemd = new DatagramListener(join(folder, 'notify'));
  const fakeSystemctl = join(folder, 'systemctl');
  writeFileSync(fakeSystemctl, '#!/bin/sh\necho Job=7\necho ActiveState=inactive\n', { mode: 0o755 });
  vi.stubEnv('NOTIFY_SOCKET', join(folder, 'notify'));
  vi.stubEnv('PATH', `${folder}:${process.env['PATH'] ?? ''}`);
  const host = await SwarmdFixture.start();
  try {
    await host.ok(
      ...['run', '-d', '--name', 'database', '--restart', 'on-failure', '-v', 'data:/data'],
      ...['--stop-signal', 'USR1', 'busybox', 'sh', '-c', DATABASE],
    );
    await host.ok('run', '-d', '--rm', '--name', 'deaf', '--stop-timeout', '1', 'busybox', 'sleep', '1000');
    const pids = await host.ok('inspect', '--format', '{{.State.Pid}}', 'database', 'deaf');
    const processes = [host.pid, ...pids.split('\n').map(Number)].map(recordProcess);
    systemd.take();
    process.kill(host.pid, 'SIGTERM');
    await until('the exit of all processes', () => !processes.some(isProcessAlive));
    expect(systemd.take()).toEqual(
      expect.arrayContaining(['STOPPING=1', 'EXTEND_TIMEOUT_USEC=30000000', 'WATCHDOG=1']),
    );
    await host.startDaemon();
    // Without the status filter, a restarting container is listed too.
    const running = ['ps', '-q', '--filter', 'name=database', '--filter', 'status=running'];
    await until('the database', async () => (await host.ok(...running)) !== '');
    expect(await host.ok('exec', 'database', 'cat', '/data/goodbye')).toBe('flushed');
    expect(await host.ok('ps', '-a', '--format', '{{.Names}}')).toBe('database');
  } finally {
    vi.unstubAllEnvs();
    await host.stop();
    systemd.close();
  }
});

test('moves only container monitors out of the service cgroup', async () => {
  const host = observeCgroups();
  const root = host.hierarchies['unified'] ?? host.hierarchies['pids'] ?? '';
  const name = `skep-service-${String(process.pid)}`;
  const from = join(root, `${name}.service`);
  const parent = join(root, name);
  const to = join(parent, 'monitors');
  mkdirSync(from);
  copyFileSync('/bin/sleep', join(folder, 'conmon'));
  const programs = [join(folder, 'conmon'), '/bin/sleep'].map((program) => {
    // copyFileSync preserves the execute permission.
    const child = spawn(program, ['1000'], { stdio: 'ignore' });
    writeFileSync(join(from, 'cgroup.procs'), String(child.pid));
    return child;
  });
  const warnings: unknown[] = [];
  const cgroup = new ServiceCgroup([{ from, to }], { warn: (...args: unknown[]) => warnings.push(args) });
  try {
    const membersOf = (group: string): string[] =>
      existsSync(group) ? readFileSync(join(group, 'cgroup.procs'), 'utf8').trim().split('\n') : [];
    cgroup.scheduleMove();
    await until('the move', () => membersOf(to).includes(String(programs[0]?.pid)));
    expect(membersOf(from)).toEqual([String(programs[1]?.pid)]);
    expect(warnings).toEqual([]);
  } finally {
    const gone = programs.map((child) => new Promise((resolve) => child.once('close', resolve)));
    programs.forEach((child) => child.kill('SIGKILL'));
    await Promise.all(gone);
    await cgroup.close();
    expect(existsSync(to)).toBe(false);
    rmdirSync(parent);
    rmdirSync(from);
  }
});
