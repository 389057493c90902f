import { existsSync, readFileSync } from 'node:fs';
import { Readable } from 'node:stream';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { EngineFixture } from './testing/engine-fixture.ts';
import { PROBE_COMMAND, parseProbe, probeImage, type IsolationTable } from './testing/isolation-probe.ts';

const recorded = JSON.parse(
  readFileSync(new URL('testdata/isolation-docker.json', import.meta.url), 'utf8'),
) as IsolationTable;

/** x86-64 syscalls that Docker's profile has denied since the recorded version: io_uring. */
const DENIED_SINCE: readonly string[] = ['425', '426', '427'];
/**
 * Syscalls that it has allowed since: name_to_handle_at, process_vm_readv and writev, pkey_mprotect, pkey_alloc,
 * pkey_free.
 */
const ALLOWED_SINCE: readonly string[] = ['303', '310', '311', '329', '330', '331'];
/**
 * landlock_restrict_self. Both profiles allow it, but the kernel returns EPERM or, in newer versions, rejects the
 * flags.
 */
const LANDLOCK_RESTRICT_SELF = '446';
const ENOSYS = 38;
/** Each runtime masks paths and makes them read-only in a different way. Only the effect is compared. */
const LOCKED = /^\/proc\/(bus|fs|irq|sys|sysrq-trigger) \S+ ro/;
const MASKED =
  /^\/(proc\/(acpi|asound|interrupts|kcore|keys|scsi|sched_debug|timer_list)|sys\/firmware|sys\/devices\S*) /;

/** Returns a container's mounts in a form that does not depend on the runtime. */
function normalizeMounts({ mounts }: IsolationTable): string[] {
  const lines = mounts.map((line) => {
    const target = line.split(' ')[0] ?? '';
    const isLocked = LOCKED.test(line);
    return isLocked ? `${target} locked` : MASKED.test(line) ? `${target} masked` : line;
  });
  return lines.map((line) => line.replace(/^(\/sys\/fs\/cgroup .*noexec),.*/, '$1')).sort();
}

/** Adapts a line that was recorded on cgroup v1. On v2 the unified hierarchy is mounted directly. */
function forHostCgroupVersion(line: string): string {
  const isUnified = existsSync('/sys/fs/cgroup/cgroup.controllers');
  return isUnified && nameOf(line) === '/sys/fs/cgroup'
    ? '/sys/fs/cgroup cgroup2 ro,nosuid,nodev,noexec'
    : line;
}

function nameOf(line: string): string {
  return line.split(' ')[0] ?? '';
}

function difference(
  some: IsolationTable['refusedCalls'],
  others: IsolationTable['refusedCalls'],
): readonly string[] {
  return Object.keys(some).filter(
    (number) => others[number] === undefined && number !== LANDLOCK_RESTRICT_SELF,
  );
}

let fixture: EngineFixture;

beforeAll(async () => {
  fixture = await EngineFixture.create();
  await fixture.loadBusybox();
  await fixture.engine.images.load(Readable.from([probeImage()]));
});

afterAll(async () => {
  expect(await fixture.destroy()).toEqual([]);
});

/** Checks from inside a container that its isolation matches Docker's defaults, under each runtime. */
describe.each(['crun', 'runc'])('under %s', (runtime) => {
  let id: string;

  beforeAll(async () => {
    const { containers } = fixture.engine;
    ({ id } = await containers.create({
      image: 'busybox',
      runtime,
      network: { mode: 'none' },
      cmd: ['sleep', '1000'],
    }));
    await containers.start(id);
  });

  afterAll(async () => {
    await fixture.engine.containers.remove(id, { force: true });
  });

  async function inside(script: string): Promise<string> {
    const { output } = await fixture.engine.execs.run(id, { cmd: ['sh', '-c', script] });
    return output.toString();
  }

  test('grants the 14 default capabilities', async () => {
    for (const status of ['/proc/1/status', '/proc/self/status']) {
      expect(await inside(`grep -E "Cap(Prm|Eff|Bnd|Inh|Amb)" ${status}`)).toBe(
        ['CapInh', 'CapPrm', 'CapEff', 'CapBnd', 'CapAmb']
          .map(
            (name) =>
              `${name}:\t${['CapInh', 'CapAmb'].includes(name) ? '0000000000000000' : '00000000a80425fb'}\n`,
          )
          .join(''),
      );
    }
  });

  test('applies seccomp to the main process and to execs', async () => {
    expect(await inside('grep Seccomp: /proc/1/status /proc/self/status')).toBe(
      '/proc/1/status:Seccomp:\t2\n/proc/self/status:Seccomp:\t2\n',
    );
    expect(await inside('unshare -U true 2>&1; mount -t tmpfs x /tmp 2>&1; echo $?')).toMatch(
      /Operation not permitted[\s\S]*(permission denied|not permitted)[\s\S]*[1-9]/,
    );
  });

  test('/proc and /sys are masked and read-only', async () => {
    expect(
      await inside(
        'cat /proc/keys /proc/interrupts | wc -c; ls /sys/firmware /proc/acpi /proc/scsi 2>/dev/null | grep -v -e : -e ^$ | wc -l; cat /proc/timer_list 2>/dev/null | wc -c',
      ),
    ).toBe('0\n0\n0\n');
    expect(await inside('echo 1 > /proc/sys/kernel/domainname; touch /sys/x; true')).toMatch(
      /Read-only file system[\s\S]*Read-only file system/,
    );
  });

  test('exposes only the default devices', async () => {
    const names = (await inside('ls /dev'))
      .trim()
      .split('\n')
      .sort()
      .filter((name) => name !== 'core');
    expect(names).toEqual([
      'fd',
      'full',
      'mqueue',
      'null',
      'ptmx',
      'pts',
      'random',
      'shm',
      'stderr',
      'stdin',
      'stdout',
      'tty',
      'urandom',
      'zero',
    ]);
    expect(await inside('mknod /tmp/kmsg c 1 11 && cat /tmp/kmsg 2>&1 | head -c 200')).toContain(
      'not permitted',
    );
  });

  test('matches the isolation recorded under Docker', async () => {
    const { containers } = fixture.engine;
    const created = await containers.create({
      image: 'skep-probe',
      runtime,
      network: { mode: 'none' },
      cmd: PROBE_COMMAND,
    });
    await containers.start(created.id);
    await containers.wait(created.id, 'not-running');
    let output = '';
    for await (const record of containers.logs(created.id, { stdout: true, stderr: true })) {
      output += record.data.toString();
    }
    await containers.remove(created.id, {});
    const seen = parseProbe(output);
    expect(seen.status).toEqual(recorded.status);
    expect(seen.devices).toEqual(recorded.devices);
    // The set of these files depends on the kernel. Those that exist must be empty.
    expect(seen.masks.filter((line) => !line.endsWith(' 0 0'))).toEqual([]);
    expect(seen.masks.map(nameOf)).toEqual(
      expect.arrayContaining(recorded.masks.map(nameOf).filter((path) => existsSync(path))),
    );
    const [protection, expected] = [
      normalizeMounts(seen),
      normalizeMounts(recorded).map(forHostCgroupVersion),
    ];
    const isGuarded = (line: string): boolean => / (masked|locked)$/.test(line);
    expect(protection.filter((line) => !isGuarded(line))).toEqual(
      expected.filter((line) => !isGuarded(line)),
    );
    expect(protection.filter(isGuarded)).toEqual(
      expect.arrayContaining(
        [...expected.filter(isGuarded), '/proc/interrupts masked'].filter((line) => existsSync(nameOf(line))),
      ),
    );
    const refused = difference(seen.refusedCalls, recorded.refusedCalls);
    // ENOSYS means that the kernel lacks the syscall. The filter returns EPERM.
    expect(refused.filter((number) => seen.refusedCalls[number] !== ENOSYS)).toEqual(DENIED_SINCE);
    expect(difference(recorded.refusedCalls, seen.refusedCalls)).toEqual(ALLOWED_SINCE);
  });

  test("inherits the engine's rlimits, as in Docker", async () => {
    const engineLimits = readFileSync('/proc/self/limits', 'utf8');
    expect(await inside('cat /proc/1/limits')).toBe(engineLimits);
  });

  test("shows the requested limits in the container's cgroup", async () => {
    const { containers } = fixture.engine;
    const limited = await containers.create({
      image: 'busybox',
      runtime,
      network: { mode: 'none' },
      cmd: ['sleep', '1000'],
      resources: { memoryBytes: 64 * 1024 * 1024, nanoCpus: 500_000_000, pidsLimit: 50 },
    });
    await containers.start(limited.id);
    const script = [
      'cd /sys/fs/cgroup',
      'cat memory/memory.limit_in_bytes 2>/dev/null || cat memory.max',
      'cat cpu/cpu.cfs_quota_us 2>/dev/null || cut -d" " -f1 cpu.max',
      'cat pids/pids.max 2>/dev/null || cat pids.max',
    ].join('; ');
    const { output } = await fixture.engine.execs.run(limited.id, { cmd: ['sh', '-c', script] });
    await containers.remove(limited.id, { force: true });
    expect(output.toString()).toBe('67108864\n50000\n50\n');
  });

  test('runs as PID 1 in private namespaces', async () => {
    expect(await inside('cat /proc/1/comm; hostname; ls /proc | grep -c "^[0-9]"')).toMatch(
      new RegExp(`^sleep\\n${id.slice(0, 12)}\\n[2-6]\\n$`),
    );
  });

  test.each([
    ['private', /^0\n$/],
    ['host', /^[1-9]\d*\n$/],
  ] as const)('shows the expected cgroup paths with the cgroup namespace mode %s', async (cgroup, above) => {
    const { containers } = fixture.engine;
    const other = await containers.create({
      image: 'busybox',
      runtime,
      network: { mode: 'none' },
      cmd: ['sleep', '1000'],
      namespaces: { cgroup },
    });
    await containers.start(other.id);
    const { output } = await fixture.engine.execs.run(other.id, {
      cmd: ['sh', '-c', 'grep -cv ":/$" /proc/self/cgroup; ls /sys/fs/cgroup > /dev/null'],
    });
    await containers.remove(other.id, { force: true });
    expect(output.toString()).toMatch(above);
  });

  test('creates /.dockerenv and omits it from the diff', async () => {
    expect(await inside('stat -c "%F %s %a %u:%g" /.dockerenv')).toBe('regular empty file 0 755 0:0\n');
    const changed = (await fixture.engine.containers.diff(id)).map(({ path }) => path);
    expect(changed).not.toContain('/.dockerenv');
  });
});
