import { execFileSync, spawnSync } from 'node:child_process';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { getPriority, hostname, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';

import {
  ADDRESS,
  LIBRARY,
  SETTINGS,
  UNIT_DIRECTORY,
  docker,
  install,
  journalOf,
  installSkipReason,
  property,
  systemctl,
  uninstall,
  until,
} from '../testing/installed-host.ts';
import { DOMAIN_LABEL, WEB_SERVER, isDomainServed, proxyProcesses } from '../testing/installed-proxy.ts';

const skipReason = installSkipReason();
if (skipReason !== undefined) {
  process.stderr.write(`systemd.itest.ts is not run: ${skipReason}\n`);
}

const pidOf = async (container: string): Promise<string> =>
  docker('inspect', '--format', '{{.State.Pid}}', container);

async function ensureCluster(): Promise<void> {
  if ((await docker('info', '--format', '{{.Swarm.LocalNodeState}}')) === 'inactive') {
    await docker('swarm', 'init', '--advertise-addr', ADDRESS);
  }
  await until('the leader', async () => (await docker('node', 'ls')).includes('Leader'));
}

interface ProcessInfo {
  readonly pid: string;
  readonly parent: string;
  readonly cgroup: string;
}

function processes(name: string): ProcessInfo[] {
  return readdirSync('/proc')
    .filter((each) => /^\d+$/.test(each))
    .flatMap((pid) => {
      try {
        const status = readFileSync(`/proc/${pid}/status`, 'utf8');
        const [, parent = ''] = /^PPid:\s*(\d+)$/m.exec(status) ?? [];
        const cgroup = readFileSync(`/proc/${pid}/cgroup`, 'utf8').trim();
        return status.startsWith(`Name:\t${name}\n`) ? [{ pid, parent, cgroup }] : [];
      } catch {
        return [];
      }
    });
}

describe.skipIf(skipReason !== undefined)('under systemd', () => {
  beforeAll(() => install('label: [from=file]\n'));
  afterAll(uninstall);

  test('reports readiness and status to systemd', async () => {
    expect(await property('skep', 'ActiveState')).toBe('active');
    await until('the status', async () =>
      (await property('skep', 'StatusText')).startsWith('Running 0 containers'),
    );
    expect(await docker('info', '--format', '{{.Labels}}')).toContain('from=file');
    expect(await journalOf('skep')).toContain('swarmd: swarmd is ready (version=');
  });

  test('keeps containers and their mounted socket across a restart and a kill', async () => {
    await docker('run', '-d', '--name', 'lasting', 'busybox', 'sleep', '1000000');
    await docker(
      ...['run', '-d', '--name', 'client', '-v', '/run/skep/docker.sock:/docker.sock'],
      ...['busybox', 'sleep', '1000000'],
    );
    const before = [await pidOf('lasting'), await pidOf('client')];
    const inode = (): string =>
      execFileSync('stat', ['-c', '%i', '/run/skep/docker.sock'], { encoding: 'utf8' });
    const socket = inode();
    await until('the monitor cgroup', () =>
      processes('conmon').every(({ cgroup }) => cgroup === '0::/skep/monitors'),
    );
    expect(processes('conmon')).toHaveLength(2);
    for (const end of [['restart'], ['kill'], ['kill', '--signal=KILL']]) {
      const swarmd = await property('skep', 'MainPID');
      await systemctl(...end, 'skep.service');
      // The socket stays open, so an immediate request waits for the next swarmd.
      expect([await pidOf('lasting'), await pidOf('client')], end.join(' ')).toEqual(before);
      await until('the next swarmd', async () => !['0', swarmd].includes(await property('skep', 'MainPID')));
      await until('the active state', async () => (await property('skep', 'ActiveState')) === 'active');
    }
    expect(inode()).toBe(socket);
    expect(await docker('exec', 'lasting', 'echo', 'alive')).toBe('alive');
  });

  test('runs the manager as an unprivileged unit, and restarts it only for a new build', async () => {
    await docker('swarm', 'init', '--advertise-addr', ADDRESS);
    expect(await property('skep-manager', 'ActiveState')).toBe('active');
    const manager = await property('skep-manager', 'MainPID');
    const database = (): string | undefined =>
      processes('postgres').find(({ parent }) => parent === manager)?.pid;
    await until('PostgreSQL', () => database() !== undefined);
    const postgres = database();
    expect(readFileSync(`/proc/${manager}/status`, 'utf8')).toMatch(/^CapEff:\s+0+$/m);
    await systemctl('kill', 'skep.service');
    await until('the leader', async () => (await docker('node', 'ls')).includes('Leader'));
    expect(await property('skep-manager', 'MainPID')).toBe(manager);
    expect(database()).toBe(postgres);
    const journal = await journalOf('skep-manager');
    expect(journal).toContain('manager: manager started');
    expect(journal).toContain('raft: ');
    expect(journal).not.toContain('{"level"');

    appendFileSync(join(LIBRARY, 'apps/manager/dist/manager.mjs'), '// another build\n');
    await systemctl('restart', 'skep.service');
    await until(
      'the new manager',
      async () => ![manager, '0'].includes(await property('skep-manager', 'MainPID')),
    );
    await until('the leader', async () => (await docker('node', 'ls')).includes('Leader'));
    expect(await journalOf('skep')).toContain('manager stopped for an upgrade');
  });

  test('gives the daemons priority, which containers do not inherit', async () => {
    await ensureCluster();
    const read = (path: string): string => readFileSync(path, 'utf8').trim();
    const settings = (group: string): string[] =>
      ['cpu.weight', 'io.weight', 'memory.low'].map((file) => read(`/sys/fs/cgroup/${group}/${file}`));
    expect(settings('skep.slice')).toEqual(['500', 'default 500', String(512 * 1024 ** 2)]);
    expect(settings('skep')).toEqual(['100', 'default 100', '0']);
    for (const unit of ['skep.service', 'skep-manager.service']) {
      const pid = await property(unit, 'MainPID');
      expect(read(`/proc/${pid}/cgroup`)).toBe(`0::/skep.slice/${unit}`);
      expect(read(`/sys/fs/cgroup/skep.slice/${unit}/memory.low`)).toBe('max');
      expect(read(`/proc/${pid}/oom_score_adj`)).toBe('-500');
      await until(`the priority of ${unit}`, () => getPriority(Number(pid)) === -5);
    }
    const manager = `/proc/${await property('skep-manager', 'MainPID')}`;
    const raft = readdirSync(`${manager}/task`).find((id) => read(`${manager}/task/${id}/comm`) === 'raft');
    expect(getPriority(Number(raft))).toBe(-15);
    expect(read(`${manager}/coredump_filter`)).toBe('00000010');

    const probe = ['sh', '-c', 'ulimit -c; cat /proc/self/oom_score_adj; cut -d" " -f19 /proc/self/stat'];
    expect(await docker('run', '--rm', 'busybox', ...probe)).toBe('unlimited\n0\n0');
    expect(await docker('exec', 'lasting', ...probe)).toBe('unlimited\n0\n0');
    expect(await docker('exec', '-t', 'lasting', 'cat', '/proc/self/oom_score_adj')).toBe('0');
    const context = mkdtempSync(join(tmpdir(), 'skep-priority-'));
    onTestFinished(() => rmSync(context, { recursive: true }));
    writeFileSync(join(context, 'Dockerfile'), 'FROM busybox\nRUN cat /proc/self/oom_score_adj > /score');
    await docker('build', '--tag=priority', context);
    expect(await docker('run', '--rm', 'priority', 'cat', '/score')).toBe('0');
  });

  test('keeps the daemons running when a container exhausts the memory', async () => {
    // Protects a workstation that runs systemd: only the machines of `npm run vm` may run out of memory.
    expect(hostname()).toBe('skep-vm');
    await ensureCluster();
    const daemons = (): Promise<string[]> =>
      Promise.all(['skep', 'skep-manager'].map((unit) => property(unit, 'MainPID')));
    const before = await daemons();
    // The test runner is the largest process, so the kernel would kill it first.
    [process.pid, process.ppid].forEach((pid) => writeFileSync(`/proc/${pid}/oom_score_adj`, '-1000'));
    // Each process is smaller than a daemon, so only the OOM score protects the daemons. dd blocks with a full buffer.
    const hog = [
      'until grep -q "^oom_kill [1-9]" /sys/fs/cgroup/memory.events',
      'do (dd if=/dev/zero bs=48M count=1 | sleep 1000000 &); sleep 0.5; done',
    ].join('; ');
    // The kernel evicts file pages before it kills. A hog that waits for its code to be read again stops growing.
    const fromMemory =
      'cp /bin/busybox /ram && /ram/busybox --install /ram && PATH=/ram exec /ram/sh -c "$0"';
    await docker(
      'run',
      '-d',
      '--name',
      'hog',
      '--tmpfs',
      '/ram:exec',
      'busybox',
      'sh',
      '-c',
      fromMemory,
      hog,
    );
    onTestFinished(async () => void (await docker('rm', '-f', 'hog')));
    expect(await docker('wait', 'hog')).toBe('0');
    expect(await daemons()).toEqual(before);
    expect(readFileSync('/sys/fs/cgroup/skep.slice/memory.events', 'utf8')).toMatch(/^oom_kill 0$/m);
    await until('the ready node', async () => /Ready.*Leader/.test(await docker('node', 'ls')));
  });

  test('restarts a hung swarmd through the watchdog', async () => {
    mkdirSync(`${UNIT_DIRECTORY}/skep.service.d`, { recursive: true });
    writeFileSync(`${UNIT_DIRECTORY}/skep.service.d/test.conf`, '[Service]\nWatchdogSec=15\n');
    await systemctl('daemon-reload');
    await systemctl('restart', 'skep.service');
    // Only this process has the short timeout, which a healthy swarmd can miss in the emulator.
    rmSync(`${UNIT_DIRECTORY}/skep.service.d/test.conf`);
    await systemctl('daemon-reload');
    const hung = await property('skep', 'MainPID');
    await systemctl('kill', '--kill-whom=main', '--signal=STOP', 'skep.service');
    await until('another swarmd', async () => !['0', hung].includes(await property('skep', 'MainPID')));
    expect(await docker('exec', 'lasting', 'echo', 'alive')).toBe('alive');
  });

  test('exits with code 2 on invalid settings, and logs the reason to the journal', async () => {
    const settings = readFileSync(SETTINGS, 'utf8');
    writeFileSync(SETTINGS, 'listen-adr: x\n');
    await systemctl('restart', 'skep.service').catch(() => '');
    expect(await property('skep', 'ExecMainStatus')).toBe('2');
    expect(await journalOf('skep')).toContain('did you mean listen-addr?');
    writeFileSync(SETTINGS, settings);
    await systemctl('start', 'skep.service');
    expect(await docker('exec', 'lasting', 'echo', 'alive')).toBe('alive');
  });

  test('uses a volume plugin that runs as another unit, across a restart', async () => {
    const storage = '/var/lib/skep-test-storage';
    mkdirSync(storage);
    execFileSync('systemd-run', ['--unit', 'rclone-volumes', 'rclone', 'serve', 'docker', '--forget-state']);
    onTestFinished(async () => {
      await systemctl('stop', 'rclone-volumes');
      rmSync(storage, { recursive: true });
    });
    const drivers = (): Promise<string> => docker('info', '--format', '{{.Plugins.Volume}}');
    await until('the plugin', async () => (await drivers()).includes('rclone'));
    await docker('volume', 'create', '--driver', 'rclone', '--opt', `remote=${storage}`, 'media');
    await docker('run', '-d', '--name', 'writer', '-v', 'media:/media', 'busybox', 'sleep', '1000000');

    await systemctl('restart', 'skep.service');
    await docker('exec', 'writer', 'sh', '-c', 'echo stored > /media/file');
    await until('the file', () => readFileSync(join(storage, 'file'), 'utf8') === 'stored\n');

    await docker('rm', '-f', 'writer');
    const mounts = `/proc/${await property('skep', 'MainPID')}/mountinfo`;
    await until('the unmount', () => !readFileSync(mounts, 'utf8').includes('fuse.rclone'));
    await docker('volume', 'rm', 'media');
  });

  test('runs wireguard-go outside the service on a kernel without WireGuard', async () => {
    const blocked = '/run/modprobe.d/skep-test.conf';
    mkdirSync(dirname(blocked), { recursive: true });
    writeFileSync(blocked, 'install wireguard /bin/false\n');
    onTestFinished(() => rmSync(blocked));
    // Fails if the module is not loaded.
    spawnSync('rmmod', ['wireguard']);
    await ensureCluster();
    await docker('network', 'create', '--driver=overlay', '--opt=encrypted', '--attachable', 'secret');
    await docker('run', '-d', '--name', 'member', '--network', 'secret', 'busybox', 'sleep', '1000000');
    const before = processes('wireguard-go').map(({ pid }) => ({ pid, cgroup: '0::/skep/monitors' }));
    expect(before).toHaveLength(1);

    await systemctl('restart', 'skep.service');
    await docker('run', '--rm', '--network', 'secret', 'busybox', 'ping', '-c', '1', '-W', '20', 'member');
    expect(processes('wireguard-go')).toMatchObject(before);

    await docker('rm', '-f', 'member');
    await until('the exit of wireguard-go', () => processes('wireguard-go').length === 0);
  });

  test('runs the ingress proxy outside the service, until the node leaves the cluster', async () => {
    await ensureCluster();
    // Installing Debian's package starts its service.
    await systemctl('start', 'haproxy.service');
    await docker('service', 'create', '--detach', '--no-resolve-image', DOMAIN_LABEL, ...WEB_SERVER);
    await until('the domain', isDomainServed);
    await until('one master and one worker', () => proxyProcesses().length === 2);
    const before = proxyProcesses();
    // A core dump would write the private keys to disk.
    const expected = { cgroup: '0::/skep/monitors', coreLimit: '0' };
    expect.soft(before).toMatchObject([expected, expected]);

    for (const command of [
      ['restart', 'skep.service'],
      ['stop', 'skep.socket', 'skep.service', 'haproxy.service'],
      ['start', 'skep.service'],
    ]) {
      await systemctl(...command);
      expect(await isDomainServed(), command.join(' ')).toBe(true);
      expect(proxyProcesses(), command.join(' ')).toEqual(before);
    }
    // A new route shows that the new swarmd has taken over the same proxy.
    const service = await docker('service', 'ls', '--quiet');
    await docker('service', 'update', '--detach', '--label-add=skep.domain.allow=192.0.2.1', service);
    await until('the changed route', async () => !(await isDomainServed()));
    expect(proxyProcesses()).toEqual(before);

    await docker('swarm', 'leave', '--force');
    await until('the exit of the proxy', () => proxyProcesses().length === 0);
    await until('the removal of its keys', () => !existsSync('/run/skep/proxy'));
  });
});
