import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

/** Tests volumes with the unmodified docker CLI on the real engine. Needs root. */
describe.skipIf(!hasDockerCli())('docker volumes', () => {
  let host: SwarmdFixture;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
    const seed = [
      'mkdir -p /seed/sub',
      'echo one > /seed/a',
      'ln -s a /seed/link',
      'chown -R 33:65534 /seed',
      'chmod 2750 /seed',
      'chmod 600 /seed/a',
    ].join(' && ');
    await host.ok('run', '--name', 'maker', 'busybox', 'sh', '-c', seed);
    await host.ok('commit', '-c', 'VOLUME /anonymous', 'maker', 'seeded');
    await host.ok('rm', '-v', 'maker');
  });

  afterAll(async () => {
    await host.stop();
  });

  const directoryOf = (volume: string): string => join(host.root, 'data', 'volumes', volume, '_data');
  const mountsOf = (volume: string): string =>
    host.onHost(`grep -F ${directoryOf(volume)} /proc/self/mountinfo`);
  const shell = (script: string, ...options: string[]): Promise<string> =>
    host.ok('run', '--rm', ...options, 'busybox', 'sh', '-c', script);

  describe('volume commands', () => {
    test('create is idempotent, and inspect, ls and rm handle the volume', async () => {
      const createArgs = ['volume', 'create', '--label', 'tier=db', '--label', 'empty', 'plain'];
      expect(await host.ok(...createArgs)).toBe('plain');
      expect(await host.ok('volume', 'create', 'plain')).toBe('plain');
      expect(JSON.parse(await host.ok('volume', 'inspect', 'plain'))).toEqual([
        {
          CreatedAt: expect.stringMatching(/^\d{4}-\d\d-\d\dT/),
          Driver: 'local',
          Labels: { empty: '', tier: 'db' },
          Mountpoint: directoryOf('plain'),
          Name: 'plain',
          Options: null,
          Scope: 'local',
        },
      ]);
      await host.ok('volume', 'create', 'other');
      await host.ok('create', '--name', 'user', '-v', 'other:/data', 'busybox');
      const list = (...filters: string[]): Promise<string> =>
        host.ok('volume', 'ls', '-q', ...filters.flatMap((filter) => ['--filter', filter]));
      expect(await list()).toBe('other\nplain');
      expect(await list('name=pla')).toBe('plain');
      expect(await list('label=tier')).toBe('plain');
      expect(await list('label=tier=db', 'label=empty')).toBe('plain');
      expect(await list('label=tier=web')).toBe('');
      expect(await list('driver=local', 'dangling=true')).toBe('plain');
      expect(await list('dangling=false')).toBe('other');
      expect(await list('driver=rexray')).toBe('');
      const format = '{{.Name}}|{{.Driver}}|{{.Scope}}|{{.Label "tier"}}|{{.Mountpoint}}';
      expect(await host.ok('volume', 'ls', '--filter', 'name=plain', '--format', format)).toBe(
        `plain|local|local|db|${directoryOf('plain')}`,
      );
      expect(await host.fails('volume', 'ls', '--filter', 'colour=red')).toContain("invalid filter 'colour'");
      await host.ok('rm', 'user');
      expect(await host.ok('volume', 'rm', 'plain', 'other')).toBe('plain\nother');
      expect(existsSync(directoryOf('plain'))).toBe(false);
    });

    test.each([
      [
        ['create', 'x'],
        'create x: volume name is too short, names should be at least two alphanumeric characters',
      ],
      [['create', 'a b'], 'create a b: "a b" includes invalid characters for a local volume name'],
      [['create', '-d', 'rexray', 'far'], 'error looking up volume plugin rexray: plugin "rexray" not found'],
      [['create', '-o', 'colour=red', 'odd'], 'create odd: invalid option: "colour"'],
      [['create', '-o', 'type=tmpfs', 'half'], 'create half: missing required option: "device"'],
      [['create', '-o', 'o=ro', 'half'], 'create half: missing required option: "device"'],
      [['rm', 'nosuch'], 'get nosuch: no such volume'],
      [['inspect', 'nosuch'], 'get nosuch: no such volume'],
    ])("rejects %o with Docker's message", async (command, message) => {
      expect(await host.fails('volume', ...command)).toContain(message);
    });

    test('rm -f ignores a missing volume', async () => {
      expect(await host.ok('volume', 'rm', '-f', 'nosuch')).toBe('nosuch');
    });

    test('create rejects different options for an existing volume', async () => {
      const options = ['-o', 'type=tmpfs', '-o', 'device=tmpfs'];
      await host.ok('volume', 'create', ...options, 'made');
      expect(await host.ok('volume', 'create', '-o', 'device=tmpfs', '-o', 'type=tmpfs', 'made')).toBe(
        'made',
      );
      expect(await host.fails('volume', 'create', ...options, '-o', 'o=ro', 'made')).toContain(
        'volume made already exists with other options',
      );
      await host.ok('volume', 'rm', 'made');
    });

    test('create without a name creates an anonymous volume', async () => {
      const name = await host.ok('volume', 'create');
      expect(name).toMatch(/^[0-9a-f]{64}$/);
      const filter = 'label=com.docker.volume.anonymous';
      expect(await host.ok('volume', 'ls', '-q', '--filter', filter)).toBe(name);
      await host.ok('volume', 'rm', name);
    });
  });

  describe('first use', () => {
    test('populates an empty volume from the image once, preserving owners and modes', async () => {
      const check = 'stat -c %u:%g:%a /seed /seed/a /seed/sub; cat /seed/a; readlink /seed/link';
      const seeded = '33:65534:2750\n33:65534:600\n33:65534:755\none\na';
      const run = ['run', '--rm', '-v', 'first:/seed', 'seeded', 'sh', '-c'];
      expect(await host.ok(...run, check)).toBe(seeded);
      expect(host.onHost(`stat -c %u:%g:%a ${directoryOf('first')}`)).toBe('33:65534:2750');
      await host.ok(...run, 'echo two > /seed/a; rm /seed/link');
      expect(await host.ok(...run, 'cat /seed/a; ls /seed')).toBe('two\na\nsub');
      expect(await shell('cat /there/a', '-v', 'first:/there')).toBe('two');
      await host.ok('volume', 'rm', 'first');
    });

    test('populates the volume once when containers start concurrently', async () => {
      const run = [
        'run',
        '--rm',
        '-v',
        'raced:/seed',
        'seeded',
        'sh',
        '-c',
        'cat /seed/a; readlink /seed/link',
      ];
      const outputs = await Promise.all(Array.from({ length: 4 }, () => host.ok(...run)));
      expect(outputs).toEqual(Array.from({ length: 4 }, () => 'one\na'));
      await host.ok('volume', 'rm', 'raced');
    });

    test('leaves the volume empty with nocopy', async () => {
      const check = ['seeded', 'sh', '-c', 'ls -A /seed | wc -l'];
      expect(await host.ok('run', '--rm', '-v', 'bare:/seed:nocopy', ...check)).toBe('0');
      const mount = 'type=volume,source=bare,target=/seed,volume-nocopy';
      expect(await host.ok('run', '--rm', '--mount', mount, ...check)).toBe('0');
      await host.ok('volume', 'rm', 'bare');
    });

    test('emits mount and unmount events for each mount point and each run', async () => {
      const since = String(Date.now() / 1000);
      // The CLI sends -v flags in any order, and --mount flags in the given order.
      const mounts = ['type=volume,src=told,dst=/a', 'type=volume,src=told,dst=/b,readonly'].flatMap(
        (mount) => ['--mount', mount],
      );
      mounts.push('-v', `${host.root}:/not-a-volume`);
      await host.ok('run', '--name', 'teller', ...mounts, 'busybox', 'true');
      await host.ok('start', '-a', 'teller');
      const id = await host.ok('inspect', '-f', '{{.Id}}', 'teller');
      await host.ok('rm', 'teller');
      await host.ok('volume', 'rm', 'told');
      const readEvents = async (): Promise<unknown[]> => {
        const filters = ['--since', since, '--until', '0s', '--filter', 'type=volume'];
        const lines = (await host.ok('events', ...filters, '--format', '{{json .}}'))
          .split('\n')
          .filter(Boolean);
        return lines.map((line) => {
          const { Action, Actor } = JSON.parse(line) as { Action: string; Actor: object };
          return [Action, Actor];
        });
      };
      const event = (action: string, attributes: object = {}): unknown => [
        action,
        { ID: 'told', Attributes: { driver: 'local', ...attributes } },
      ];
      const mountEvent = (destination: string, access: object): unknown =>
        event('mount', { container: id, destination, propagation: '', ...access });
      const unmountEvent = event('unmount', { container: id });
      const run = [
        mountEvent('/a', { 'read/write': 'true' }),
        mountEvent('/b', { 'read/write': 'false' }),
        unmountEvent,
        unmountEvent,
      ];
      await expect
        .poll(readEvents, { timeout: 15_000 })
        .toEqual([event('create'), ...run, ...run, event('destroy')]);
    });

    test("creates an anonymous volume for the image's VOLUME, which --rm removes", async () => {
      await host.ok('run', '-d', '--name', 'holder', 'seeded', 'sleep', '1000');
      const name = await host.ok('inspect', '-f', '{{(index .Mounts 0).Name}}', 'holder');
      expect(await host.ok('volume', 'ls', '-q', '--filter', 'dangling=false')).toBe(name);
      await host.ok('rm', '-f', 'holder');
      // Without -v the volume remains until a prune.
      expect(await host.ok('volume', 'ls', '-q')).toBe(name);
      expect(await host.ok('volume', 'prune', '-f')).toContain(`Deleted Volumes:\n${name}`);
      await host.ok('run', '--rm', 'seeded', 'true');
      expect(await host.ok('volume', 'ls', '-q')).toBe('');
    });
  });

  describe('driver options', () => {
    test('a tmpfs volume has its size and mode, and is mounted only while in use', async () => {
      await host.ok(
        ...['volume', 'create', '-o', 'type=tmpfs', '-o', 'device=tmpfs'],
        ...['-o', 'o=size=1m,mode=0750,noexec,nodev', 'fast'],
      );
      expect(await host.ok('volume', 'inspect', '-f', '{{.Options.o}}', 'fast')).toBe(
        'size=1m,mode=0750,noexec,nodev',
      );
      expect(mountsOf('fast')).toBe('');
      const script =
        'df -k /f | awk "END{print \\$2}"; stat -c %a /f; grep " /f " /proc/mounts; echo x > /f/x';
      const [size, mode, mount] = (await shell(script, '-v', 'fast:/f')).split('\n');
      expect([size, mode]).toEqual(['1024', '750']);
      expect(mount).toMatch(/ tmpfs rw,.*nodev.*noexec/);
      expect(mountsOf('fast')).toBe('');
      expect(await shell('ls /f', '-v', 'fast:/f')).toBe('');
      await host.ok('volume', 'rm', 'fast');
    });

    test('--mount with volume-opt creates and labels the volume', async () => {
      const mount =
        'type=volume,source=inline,target=/f,volume-opt=type=tmpfs,volume-opt=device=tmpfs,' +
        '"volume-opt=o=size=2m,uid=33",volume-label=a=b';
      expect(await shell('df -k /f | awk "END{print \\$2}"; stat -c %u /f', '--mount', mount)).toBe(
        '2048\n33',
      );
      expect(await host.ok('volume', 'inspect', '-f', '{{.Options}} {{.Labels}}', 'inline')).toBe(
        'map[device:tmpfs o:size=2m,uid=33 type:tmpfs] map[a:b]',
      );
      await host.ok('volume', 'rm', 'inline');
    });

    test('a bind volume exposes a host directory and respects ro', async () => {
      const directory = join(host.root, 'shown');
      mkdirSync(directory);
      writeFileSync(join(directory, 'file'), 'of the host');
      const bind = ['-o', 'type=none', '-o', `device=${directory}`];
      await host.ok('volume', 'create', ...bind, '-o', 'o=bind', 'bound');
      await host.ok('volume', 'create', ...bind, '-o', 'o=bind,ro,noexec', 'bound-ro');
      expect(await shell('cat /b/file; echo new > /b/new', '-v', 'bound:/b')).toBe('of the host');
      expect(existsSync(join(directory, 'new'))).toBe(true);
      expect(await shell('cat /b/new; echo x > /b/x || echo refused', '-v', 'bound-ro:/b')).toBe(
        'new\nrefused',
      );
      await host.ok('run', '-d', '--name', 'reader', '-v', 'bound-ro:/b', 'busybox', 'sleep', '1000');
      expect(mountsOf('bound-ro').split('\n')).toEqual([expect.stringMatching(/ ro,.*noexec/)]);
      // The second container detects the existing mount, although it is on the same file system.
      await host.ok('run', '-d', '--name', 'second', '-v', 'bound-ro:/b', 'busybox', 'sleep', '1000');
      expect(mountsOf('bound-ro').split('\n')).toHaveLength(1);
      await host.ok('rm', '-f', 'reader');
      expect(mountsOf('bound-ro').split('\n')).toHaveLength(1);
      await host.ok('rm', '-f', 'second');
      expect(mountsOf('bound-ro')).toBe('');
      await host.ok('volume', 'rm', 'bound', 'bound-ro');
      // Removing a bind volume does not delete the host's files.
      expect(existsSync(join(directory, 'file'))).toBe(true);
    });

    test('a bind mount inherits ro and noexec from the source mount', async () => {
      const directory = join(host.root, 'locked');
      mkdirSync(directory);
      host.onHost(`mount --bind ${directory} ${directory}; mount -o remount,bind,ro,noexec ${directory}`);
      const script = 'touch /b/x || echo refused; grep " /b " /proc/mounts';
      expect(await shell(script, '-v', `${directory}:/b`)).toMatch(/^refused\n.* \/b \w+ ro,.*noexec/);
      host.onHost(`umount ${directory}`);
    });

    test("a failed mount reports Docker's message and leaves nothing behind", async () => {
      const bind = ['-o', 'type=none', '-o', 'device=/nosuch/directory', '-o', 'o=bind'];
      await host.ok('volume', 'create', ...bind, 'gone');
      const refused = await host.fails('run', '--name', 'never', '-v', 'gone:/g', 'busybox', 'true');
      expect(refused).toContain(
        `error while mounting volume '${directoryOf('gone')}': failed to mount local volume: ` +
          `mount /nosuch/directory:${directoryOf('gone')}, flags: 0x1000: no such file or directory`,
      );
      await host.ok('rm', 'never');
      await host.ok('volume', 'create', '-o', 'type=nosuchfs', '-o', 'device=/dev/null', 'strange');
      expect(await host.fails('run', '--rm', '-v', 'strange:/g', 'busybox', 'true')).toContain(
        `mount /dev/null:${directoryOf('strange')}: no such device`,
      );
      const nfs = ['-o', 'type=nfs', '-o', 'device=:/exports', '-o', 'o=addr=nosuch.invalid,rw'];
      await host.ok('volume', 'create', ...nfs, 'remote');
      expect(await host.fails('run', '--rm', '-v', 'remote:/g', 'busybox', 'true')).toContain(
        'failed to mount local volume: error resolving passed in network volume address:',
      );
      await host.ok('volume', 'rm', 'gone', 'strange', 'remote');
    });
  });

  describe('cp with a stopped container', () => {
    beforeAll(async () => {
      await host.ok('volume', 'create', '-o', 'type=tmpfs', '-o', 'device=tmpfs', 'cp-ram');
      const volumes = [
        '-v',
        'cp-stock:/stock',
        '-v',
        'cp-seed:/seed',
        '-v',
        'cp-ram:/ram',
        '-v',
        'cp-stock:/locked:ro',
      ];
      await host.ok('create', '--name', 'cupboard', ...volumes, 'seeded');
      writeFileSync(join(host.root, 'sent'), 'content');
    });

    afterAll(async () => {
      await host.ok('rm', '-v', 'cupboard');
      await host.ok('volume', 'rm', 'cp-stock', 'cp-seed', 'cp-ram');
    });

    test('writes into the volume instead of the directory below the mount point', async () => {
      const sent = join(host.root, 'sent');
      await host.ok('cp', sent, 'cupboard:/stock/');
      await host.ok('cp', sent, 'cupboard:/stock/renamed');
      expect(await shell('cat /s/sent /s/renamed', '-v', 'cp-stock:/s')).toBe('contentcontent');
      expect(await host.fails('cp', sent, 'cupboard:/locked/')).toContain(
        'mounted volume is marked read-only',
      );
      expect(await host.fails('cp', sent, 'cupboard:/stock/nosuch/x')).toContain(
        'Could not find the file /stock/nosuch in container cupboard',
      );
    });

    test('reads a file, a directory or its contents from the volume', async () => {
      const pathOf = (name: string): string => join(host.root, name);
      await host.ok('cp', 'cupboard:/stock/sent', pathOf('one'));
      await host.ok('cp', 'cupboard:/stock', pathOf('whole'));
      mkdirSync(pathOf('into'));
      await host.ok('cp', 'cupboard:/stock/.', pathOf('into'));
      expect(host.onHost(`cd ${host.root}; cat one; echo; ls whole into`)).toBe(
        'content\ninto:\nrenamed\nsent\n\nwhole:\nrenamed\nsent',
      );
    });

    test('populates a new volume from the image, and mounts a tmpfs volume temporarily', async () => {
      await host.ok('cp', 'cupboard:/seed/a', join(host.root, 'seed'));
      expect(host.onHost(`cat ${host.root}/seed`)).toBe('one');
      await host.ok('cp', join(host.root, 'sent'), 'cupboard:/ram/');
      await expect.poll(() => mountsOf('cp-ram')).toBe('');
    });
  });

  describe('removal and prune', () => {
    test('does not remove a volume in use, even if forced or if the container is stopped', async () => {
      const id = await host.ok('run', '-d', '--name', 'has', '-v', 'kept:/data', 'busybox', 'sleep', '1000');
      const message = `remove kept: volume is in use - [${id}]`;
      expect(await host.fails('volume', 'rm', 'kept')).toContain(message);
      expect(await host.fails('volume', 'rm', '-f', 'kept')).toContain(message);
      await host.ok('stop', '-t', '0', 'has');
      expect(await host.fails('volume', 'rm', 'kept')).toContain(message);
      expect(await host.ok('volume', 'prune', '-a', '-f')).toBe('Total reclaimed space: 0B');
      await host.ok('rm', 'has');
      expect(await host.ok('volume', 'rm', 'kept')).toBe('kept');
    });

    test('prune removes anonymous volumes, named ones with --all, and respects label filters', async () => {
      const anonymous = await host.ok('volume', 'create');
      await host.ok('volume', 'create', '--label', 'keep=1', 'labelled');
      await host.ok('volume', 'create', 'named');
      await shell('dd if=/dev/zero of=/d/x bs=1000 count=5', '-v', 'named:/d');
      expect(await host.ok('volume', 'prune', '-f')).toBe(
        `Deleted Volumes:\n${anonymous}\n\nTotal reclaimed space: 0B`,
      );
      expect(await host.ok('volume', 'prune', '-a', '-f', '--filter', 'label=nothing')).toBe(
        'Total reclaimed space: 0B',
      );
      expect(await host.ok('volume', 'prune', '-a', '-f', '--filter', 'label!=keep')).toBe(
        'Deleted Volumes:\nnamed\n\nTotal reclaimed space: 5kB',
      );
      expect(
        await host.ok('volume', 'prune', '-f', '--filter', 'all=1', '--filter', 'label=keep=1'),
      ).toContain('Deleted Volumes:\nlabelled');
      expect(await host.fails('volume', 'prune', '-f', '--filter', 'until=1h')).toMatch(
        /invalid filter|not supported/,
      );
    });
  });

  test('a volume in use stays mounted across a daemon crash, and is unmounted with its last container', async () => {
    const directory = join(host.root, 'outliving');
    mkdirSync(directory);
    for (const [name, ...options] of [
      ['ram', '-o', 'type=tmpfs', '-o', 'device=tmpfs', '-o', 'o=size=1m'],
      ['bind', '-o', 'type=none', '-o', `device=${directory}`, '-o', 'o=bind'],
    ]) {
      await host.ok('volume', 'create', ...options, name ?? '');
    }
    const volumes = ['-v', 'ram:/ram', '-v', 'bind:/bind'];
    await host.ok(
      'run -d --name survivor',
      ...volumes,
      'busybox',
      'sh',
      '-c',
      'echo kept > /ram/x; sleep 1000',
    );
    await host.ok('exec', 'survivor', 'test', '-s', '/ram/x');
    await host.killDaemon();
    await host.startDaemon();
    expect(await host.ok('exec', 'survivor', 'cat', '/ram/x')).toBe('kept');
    expect([mountsOf('ram').split('\n').length, mountsOf('bind').split('\n').length]).toEqual([1, 1]);
    expect(await host.fails('volume', 'rm', 'ram')).toContain('volume is in use');
    // A new container shares the existing mount.
    expect(await shell('cat /ram/x', '-v', 'ram:/ram')).toBe('kept');
    expect(mountsOf('ram').split('\n')).toHaveLength(1);
    await host.ok('rm', '-f', 'survivor');
    expect([mountsOf('ram'), mountsOf('bind')]).toEqual(['', '']);
    await host.ok('volume', 'rm', 'ram', 'bind');
  });

  test('unmounts a volume whose last container exited while the daemon was down', async () => {
    await host.ok('volume', 'create', '-o', 'type=tmpfs', '-o', 'device=tmpfs', 'left');
    await host.ok('run', '-d', '--name', 'ending', '-v', 'left:/left', 'busybox', 'sleep', '1000');
    const pid = await host.ok('inspect', '-f', '{{.State.Pid}}', 'ending');
    await host.killDaemon();
    host.onHost(`kill -9 ${pid}`);
    await host.startDaemon();
    await expect.poll(() => host.ok('inspect', '-f', '{{.State.Status}}', 'ending')).toBe('exited');
    await expect.poll(() => mountsOf('left')).toBe('');
    await host.ok('rm', 'ending');
    await host.ok('volume', 'rm', 'left');
  });

  test.each([
    ['-v', '/dev:/d:ro', '/d ro\n/d/pts ro'],
    ['--mount', 'type=bind,src=/dev,dst=/d,readonly', '/d ro\n/d/pts ro'],
    ['--mount', 'type=bind,src=/dev,dst=/d,readonly,bind-recursive=writable', '/d ro\n/d/pts rw'],
    [
      '--mount',
      'type=bind,src=/dev,dst=/d,readonly,bind-recursive=readonly,bind-propagation=rprivate',
      '/d ro\n/d/pts ro',
    ],
    ['--mount', 'type=bind,src=/dev,dst=/d,bind-recursive=disabled', '/d rw'],
    ['-v', '/dev:/d', '/d rw\n/d/pts rw'],
    ['-v', '/etc/hostname:/d:ro', '/d ro'],
  ])('%s %s has the expected effect on submounts', async (flag, mount, expected) => {
    // Mounts can be stacked when the tests run in a container, so duplicate lines are dropped.
    const script = `awk '$5 == "/d" || $5 == "/d/pts" { print $5, substr($6, 1, 2) }' /proc/self/mountinfo | sort -u`;
    expect(await host.ok('run', '--rm', flag, mount, 'busybox', 'sh', '-c', script)).toBe(expected);
  });
});
