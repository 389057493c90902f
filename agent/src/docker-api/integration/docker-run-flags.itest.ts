import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { buildArchive, buildBusyboxImage } from '@skep/oci/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { reportedReservation } from '../../engine/testing/soft-limit.ts';
import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

/** Returns a command that prints a limit from the cgroup v1 or v2 file. */
const limit = (version1: string, version2: string): string =>
  `cat /sys/fs/cgroup/${version1} 2>/dev/null || cat /sys/fs/cgroup/${version2}`;

const DENY_MKDIR_PROFILE = {
  defaultAction: 'SCMP_ACT_ALLOW',
  syscalls: [{ names: ['mkdir', 'mkdirat'], action: 'SCMP_ACT_ERRNO' }],
};

/** Tests the effect of `docker run` flags inside a container, with the unmodified CLI. Needs root. */
describe.skipIf(!hasDockerCli())('docker run flags', () => {
  let host: SwarmdFixture;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
    writeFileSync(join(host.root, 'env'), 'ONE=1\n# a comment\nTWO=two words\n');
    writeFileSync(join(host.root, 'profile.json'), JSON.stringify(DENY_MKDIR_PROFILE));
  });

  afterAll(async () => {
    await host.stop();
  });

  test.each([
    ['--workdir', ['--workdir', '/tmp'], 'pwd', '/tmp'],
    ['--dns', ['--dns', '192.0.2.53'], 'grep nameserver /etc/resolv.conf', 'nameserver 192.0.2.53'],
    [
      '--cpuset-cpus',
      ['--cpuset-cpus', '0'],
      'grep Cpus_allowed_list /proc/self/status',
      'Cpus_allowed_list:\t0',
    ],
    ['--pids-limit', ['--pids-limit', '50'], limit('pids/pids.max', 'pids.max'), '50'],
    ['--cpu-shares', ['--cpu-shares', '512'], limit('cpu/cpu.shares', 'cpu.weight'), /^(512|20)$/],
    ['--cpus', ['--cpus', '0.5'], limit('cpu/cpu.cfs_quota_us', 'cpu.max'), /^50000( 100000)?$/],
    [
      '--memory-reservation',
      ['--memory', '64m', '--memory-reservation', '32m'],
      limit('memory/memory.soft_limit_in_bytes', 'memory.low'),
      reportedReservation(32 * 1024 * 1024),
    ],
    ['--shm-size', ['--shm-size', '32m'], "df -k /dev/shm | awk 'NR==2 {print $2}'", '32768'],
    ['--ulimit', ['--ulimit', 'nofile=100:200'], 'ulimit -Sn; ulimit -Hn', '100\n200'],
    ['--device', ['--device', '/dev/zero:/dev/nothing'], 'head -c 3 /dev/nothing | wc -c', '3'],
    ['--group-add', ['--group-add', '5005'], 'id -G', /\b5005\b/],
    [
      'no seccomp',
      ['--security-opt', 'seccomp=unconfined'],
      'grep Seccomp: /proc/self/status',
      'Seccomp:\t0',
    ],
    [
      'no-new-privileges',
      ['--security-opt', 'no-new-privileges'],
      'grep NoNewPrivs /proc/self/status',
      'NoNewPrivs:\t1',
    ],
    [
      '--hostname',
      ['--hostname', 'box', '--add-host', 'other:192.0.2.7'],
      'hostname; grep other /etc/hosts',
      /^box\n192\.0\.2\.7\s+other$/,
    ],
  ] as const)('%s', async (_name, options, script, expected) => {
    const printed = await host.ok('run', '--rm', ...options, 'busybox', 'sh', '-c', script);
    expect(printed).toEqual(typeof expected === 'string' ? expected : expect.stringMatching(expected));
  });

  test('--env-file', async () => {
    const file = ['--env-file', join(host.root, 'env'), '--env', 'ONE=one'];
    expect(await host.ok('run', '--rm', ...file, 'busybox', 'sh', '-c', 'echo "$ONE $TWO"')).toBe(
      'one two words',
    );
  });

  test('--entrypoint overrides the image’s entrypoint and receives the arguments', async () => {
    expect(await host.ok('run', '--rm', '--entrypoint', 'echo', 'busybox', 'a', 'b')).toBe('a b');
  });

  test('--security-opt seccomp= applies a custom profile', async () => {
    const customProfile = ['--security-opt', `seccomp=${join(host.root, 'profile.json')}`];
    expect(
      await host.ok('run', '--rm', ...customProfile, 'busybox', 'sh', '-c', 'mkdir /new 2>&1; echo $?'),
    ).toBe("mkdir: can't create directory '/new': Operation not permitted\n1");
  });

  test.each(['pid', 'ipc', 'uts'])(
    '--%s host shares the host’s namespace, and the default does not',
    async (kind) => {
      const link = `readlink /proc/self/ns/${kind}`;
      const shown = (...options: string[]): Promise<string> =>
        host.ok('run', '--rm', ...options, 'busybox', 'sh', '-c', link);
      expect(await shown(`--${kind}`, 'host')).toBe(host.onHost(link));
      expect(await shown()).not.toBe(host.onHost(link));
    },
  );

  test('-P publishes exposed ports, and -l and --label-file set labels', async () => {
    writeFileSync(join(host.root, 'labels'), 'from=file\n');
    const labels = ['-l', 'tier=web', '--label-file', join(host.root, 'labels')];
    await host.ok('run -d --name open -P --expose 81', ...labels, 'busybox', 'sleep', '1000');
    expect(await host.ok('port', 'open')).toMatch(/^81\/tcp -> 0\.0\.0\.0:\d+/);
    expect(await host.ok('inspect', '-f', '{{json .Config.Labels}}', 'open')).toBe(
      '{"from":"file","tier":"web"}',
    );
    await host.ok('rm', '-f', 'open');
  });

  test('stop sends --stop-signal and waits for --stop-timeout', async () => {
    const signal = ['--stop-signal', 'USR1', '--stop-timeout', '60'];
    const handlesSignal = "trap 'exit 7' USR1; echo ready; while :; do sleep 0.1; done";
    await host.ok('run', '-d', '--name', 'polite', ...signal, 'busybox', 'sh', '-c', handlesSignal);
    const ignoresSignal = "trap '' TERM; echo ready; while :; do sleep 0.1; done";
    await host.ok(
      'run',
      '-d',
      '--name',
      'stubborn',
      '--stop-timeout',
      '1',
      'busybox',
      'sh',
      '-c',
      ignoresSignal,
    );
    for (const name of ['polite', 'stubborn']) {
      await expect.poll(() => host.ok('logs', name), { timeout: 20_000 }).toBe('ready');
      await host.ok('stop', name);
    }
    const codes = ['polite', 'stubborn'].map((name) => host.ok('inspect', '-f', '{{.State.ExitCode}}', name));
    expect(await Promise.all(codes)).toEqual(['7', '137']);
    await host.ok('rm', 'polite', 'stubborn');
  });

  test('export and import create an image from a container', async () => {
    const archive = join(host.root, 'export.tar');
    await host.ok('run', '--name', 'source', 'busybox', 'sh', '-c', 'echo kept > /kept');
    await host.ok('export', '-o', archive, 'source');
    const changes = [
      'CMD ["cat", "/kept"]',
      'ENV PATH=/own:/bin',
      'HEALTHCHECK --interval=200ms CMD test -e /kept',
    ];
    await host.ok('import', ...changes.flatMap((change) => ['--change', change]), archive, 'imported:1');
    expect(await host.ok('run', '--rm', 'imported:1')).toBe('kept');
    await host.ok('run', '-d', '--name', 'checked', 'imported:1', 'sleep', '1000');
    const health = (): Promise<string> => host.ok('inspect', '-f', '{{.State.Health.Status}}', 'checked');
    await expect.poll(health, { timeout: 20_000 }).toBe('healthy');
    await host.ok('commit', '-c', 'HEALTHCHECK NONE', '-c', 'ENV PATH=/more:$PATH', 'checked', 'committed:1');
    const shown = [
      'image',
      'inspect',
      '-f',
      '{{json .Config.Env}} {{json .Config.Healthcheck}}',
      'committed:1',
    ];
    expect(await host.ok(...shown)).toBe('["PATH=/more:/own:/bin"] {"Test":["NONE"]}');
    await host.ok('rm', '-f', 'source', 'checked');
    await host.ok('rmi', 'imported:1', 'committed:1');
  });

  test('inspect returns the effective configuration from the image and the flags', async () => {
    const archive = join(host.root, 'checked.tar');
    const config = {
      healthcheck: {
        test: ['CMD', 'true'],
        intervalMs: 60_000,
        timeoutMs: 0,
        startPeriodMs: 0,
        startIntervalMs: 0,
        retries: 2,
      },
      stopSignal: 'SIGINT',
      volumes: ['/data'],
      exposedPorts: ['80/tcp'],
    };
    writeFileSync(archive, buildArchive(buildBusyboxImage({ config }), ['checked:latest']));
    await host.ok('load', '-i', archive);
    const SLEEP = ['sleep', '1000'];
    await host.ok('run', '-d', '--name', 'target', 'busybox', ...SLEEP);
    const flags = ['--health-retries', '5', '-v', '/own', '--expose', '90', '-e', 'NO_SUCH', '-w', '/a//b/'];
    const shared = ['--pid', 'container:target', '--link', 'target:db', '--runtime', 'runc', '-m', '64m'];
    await host.ok('create', '--name', 'shown', ...flags, ...shared, 'checked', ...SLEEP);
    const [created] = JSON.parse(await host.ok('inspect', 'shown'));
    expect(created.Config).toMatchObject({
      Healthcheck: { Test: ['CMD', 'true'], Interval: 60_000_000_000, Retries: 5 },
      StopSignal: 'SIGINT',
      Volumes: { '/data': {}, '/own': {} },
      ExposedPorts: { '80/tcp': {}, '90/tcp': {} },
      Env: ['NO_SUCH', expect.stringMatching(/^PATH=/)],
      WorkingDir: '/a/b',
    });
    expect(created.HostConfig).toMatchObject({
      PidMode: `container:${await host.ok('inspect', '-f', '{{.Id}}', 'target')}`,
      Links: ['/target:/shown/db'],
      Runtime: 'runc',
      MemorySwap: 2 ** 27,
    });
    expect(created.State).not.toHaveProperty('Health');
    await host.ok('start', 'shown');
    expect(await host.ok('inspect', '-f', '{{.State.Health.Status}}', 'shown')).toBe('starting');
    await host.ok('rm', '-f', '-v', 'shown', 'target');
  });

  test('--network host uses the host’s hostname', async () => {
    const name = host.onHost('hostname');
    expect(await host.ok('run', '--rm', '--network', 'host', 'busybox', 'hostname')).toBe(name);
  });

  test('--link adds environment variables and a hosts entry, and rm --link removes the entry', async () => {
    const target = ['--name', 'linked-db', '--expose', '5432', '-e', 'VERSION=9'];
    await host.ok('run', '-d', ...target, 'busybox', 'sleep', '1000');
    await host.ok('run', '-d', '--name', 'app', '--link', 'linked-db:my-db', 'busybox', 'sleep', '1000');
    const address = await host.ok('inspect', '-f', '{{.NetworkSettings.IPAddress}}', 'linked-db');
    const env = (await host.ok('exec', 'app', 'env')).split('\n');
    expect(env).toEqual(
      expect.arrayContaining([
        `MY_DB_PORT=tcp://${address}:5432`,
        `MY_DB_PORT_5432_TCP_ADDR=${address}`,
        'MY_DB_NAME=/app/my-db',
        'MY_DB_ENV_VERSION=9',
      ]),
    );
    expect(await host.ok('exec', 'app', 'cat', '/etc/hosts')).toContain(`${address}\tmy-db `);
    expect(await host.fails('rm', '--link', 'app/nobody')).toContain('No such container: app/nobody');
    await host.ok('rm', '--link', '/app/my-db');
    expect(await host.ok('inspect', '-f', '{{.HostConfig.Links}}', 'app')).toBe('[]');
    expect(await host.ok('exec', 'app', 'cat', '/etc/hosts')).not.toContain('my-db');
    await host.ok('rm', '-f', 'app', 'linked-db');
  });
});
