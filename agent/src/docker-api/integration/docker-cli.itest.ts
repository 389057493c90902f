import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { SwarmdFixture, hasDockerCli, onTerminal } from '../testing/swarmd-fixture.ts';

/** The unmodified docker CLI against the real engine and networks. Needs root. */
describe.skipIf(!hasDockerCli())('docker CLI', () => {
  let host: SwarmdFixture;

  beforeAll(async () => {
    host = await SwarmdFixture.start((root) => [`--docker-socket=${root}/second/docker.sock`]);
  });

  afterAll(async () => {
    await host.stop();
  });

  test('version and info describe the server', async () => {
    expect(await host.ok('version', '--format', '{{.Server.Platform.Name}} {{.Server.APIVersion}}')).toBe(
      'Skep 1.51',
    );
    const info = await host.ok('info', '--format', '{{.Driver}} {{.Swarm.LocalNodeState}} {{.OSType}}');
    expect(info).toBe('overlay2 inactive linux');
    const second = `unix://${host.root}/second/docker.sock`;
    expect(await host.ok('-H', second, 'info', '--format', '{{.Driver}}')).toBe('overlay2');
  });

  describe('run', () => {
    test.each([
      [['sh', '-c', 'echo out; echo err >&2; exit 42'], 42, 'out\n', 'err\n'],
      [['true'], 0, '', ''],
    ])('%o', async (command, code, stdout, stderr) => {
      const result = await host.docker(['run', '--rm', 'busybox', ...command]);
      expect(result).toEqual({ code, stdout, stderr });
    });

    test('exits with 127 for an unknown command, and --rm removes the container', async () => {
      const result = await host.docker(['run', '--rm', '--name', 'bad-command', 'busybox', 'nosuch']);
      expect(result.code).toBe(127);
      expect(result.stderr).toContain('exec: "nosuch": executable file not found in $PATH');
      expect(result.stderr).not.toContain('Error waiting for container');
      expect(await host.ok('ps', '-aq', '--filter', 'name=bad-command')).toBe('');
    });

    test('delivers 20 MB of standard input intact', async () => {
      const input = Buffer.alloc(20_000_000, 'skep');
      const result = await host.docker(['run', '--rm', '-i', 'busybox', 'wc', '-c'], { input });
      expect(result).toEqual({ code: 0, stdout: '20000000\n', stderr: '' });
    });

    test('unread input affects neither the output nor the daemon', async () => {
      const input = Buffer.alloc(300_000);
      for (let i = 0; i < 5; i += 1) {
        const result = await host.docker(['run', '--rm', '-i', 'busybox', 'echo', 'out'], { input });
        expect(result).toEqual({ code: 0, stdout: 'out\n', stderr: '' });
      }
    });

    test('output continues after the process has closed its input', async () => {
      const script = 'exec 0<&-; sleep 0.2; echo late';
      const result = await host.docker(['run', '--rm', '-i', 'busybox', 'sh', '-c', script], {
        input: Buffer.alloc(300_000),
      });
      expect(result).toEqual({ code: 0, stdout: 'late\n', stderr: '' });
    });

    test('-it allocates a TTY', () => {
      const output = onTerminal(
        host,
        'docker run --rm -it busybox sh -c "test -t 0 && test -t 1 && echo tty"',
      );
      expect(output).toContain('tty');
    });

    test('fails instead of hanging when the image cannot be pulled', async () => {
      const result = await host.docker(['run', '--rm', 'localhost:1/nosuch:1', 'true']);
      expect(result.code).toBe(125);
      expect(result.stderr).toContain("Unable to find image 'localhost:1/nosuch:1' locally");
    });

    test('restarts a container on a user-defined network repeatedly', async () => {
      await host.ok('network', 'create', 'again');
      await host.ok('run', '-d', '--name', 'again', '--network', 'again', 'busybox', 'sleep', '1000');
      for (let i = 0; i < 8; i += 1) {
        await host.ok('restart', '-t', '0', 'again');
        expect(await host.ok('inspect', '-f', '{{.State.Status}}', 'again')).toBe('running');
      }
      await host.ok('rm', '-f', 'again');
      await host.ok('network', 'rm', 'again');
    });

    test('inspect returns the settings of run', async () => {
      await host.ok(
        ...['run', '-d', '--name', 'settings', '-p', '8080:80', '-e', 'A=1', '-v', 'settings-data:/data'],
        ...['--label', 'x=y', '--memory', '64m', '--cap-drop', 'ALL', '--restart', 'on-failure:3'],
        ...['--tmpfs', '/t:size=1m', 'busybox', 'sleep', '1000'],
      );
      const [inspect] = JSON.parse(await host.ok('inspect', 'settings'));
      expect(inspect).toMatchObject({
        State: { Status: 'running', Running: true },
        Config: { Image: 'busybox', Cmd: ['sleep', '1000'], Labels: { x: 'y' } },
        HostConfig: {
          Memory: 67_108_864,
          CapDrop: ['ALL'],
          RestartPolicy: { Name: 'on-failure', MaximumRetryCount: 3 },
          Binds: ['settings-data:/data'],
          PortBindings: { '80/tcp': [{ HostPort: '8080' }] },
        },
        NetworkSettings: { Ports: { '80/tcp': [{ HostIp: '0.0.0.0', HostPort: '8080' }] } },
      });
      expect(inspect.NetworkSettings.Networks.bridge.IPAddress).toMatch(/^172\.17\.0\.\d+$/);
      expect(await host.ok('port', 'settings')).toBe('80/tcp -> 0.0.0.0:8080');
      expect(await host.ok('ps', '--filter', 'label=x=y', '--format', '{{.Names}} {{.Ports}}')).toBe(
        'settings 0.0.0.0:8080->80/tcp',
      );
      await host.ok('update', '--memory', '128m', '--memory-swap', '128m', 'settings');
      expect(await host.ok('inspect', '-f', '{{.HostConfig.Memory}}', 'settings')).toBe('134217728');
      await host.ok('rm', '-f', 'settings');
      expect(await host.ok('volume', 'rm', 'settings-data')).toBe('settings-data');
    });
  });

  describe('a running container', () => {
    beforeAll(async () => {
      await host.ok('run', '-d', '--name', 'box', 'busybox', 'sleep', '1000');
    });

    afterAll(async () => {
      await host.ok('rm', '-f', 'box');
    });

    test('exec passes streams, user, working directory and exit code', async () => {
      const script = 'pwd; id -un; echo $B; cat; echo oops >&2; exit 3';
      const result = await host.docker(
        ['exec', '-i', '-w', '/tmp', '-u', 'nobody', '-e', 'B=2', 'box', 'sh', '-c', script],
        { input: 'typed\n' },
      );
      expect(result).toEqual({ code: 3, stdout: '/tmp\nnobody\n2\ntyped\n', stderr: 'oops\n' });
    });

    test('exec exits with 127 for an unknown command', async () => {
      const result = await host.docker(['exec', 'box', 'nosuch']);
      expect([result.code, result.stdout + result.stderr]).toEqual([
        127,
        expect.stringContaining('not found'),
      ]);
    });

    test('exec -it allocates a TTY', () => {
      // The EOF of the test's input races with the command's exit. No output may be lost.
      for (let i = 0; i < 5; i += 1) {
        expect(onTerminal(host, 'docker exec -it box sh -c "test -t 0 && echo tty"')).toContain('tty');
      }
    });

    test('cp copies in both directions', async () => {
      const [sent, received] = [join(host.root, 'sent'), join(host.root, 'got')];
      await writeFile(sent, 'content');
      await host.ok('cp', sent, 'box:/tmp/file');
      expect(await host.ok('exec', 'box', 'cat', '/tmp/file')).toBe('content');
      await host.ok('cp', 'box:/tmp/file', received);
      expect(await readFile(received, 'utf8')).toBe('content');
      expect((await host.docker(['cp', 'box:/nosuch', received])).stderr).toMatch(
        /Could not find the file \/nosuch/,
      );
    });

    test('top, stats, pause and unpause', async () => {
      expect(await host.ok('top', 'box')).toContain('sleep 1000');
      expect(await host.ok('top', 'box', '-o', 'pid,user,args')).toMatch(
        /^PID +USER +COMMAND\n\d+ +root +sleep 1000$/,
      );
      expect(await host.ok('top', 'box', 'aux')).toContain('sleep 1000');
      expect(await host.ok('stats', '--no-stream', '--format', '{{.Name}} {{.PIDs}}', 'box')).toBe('box 1');
      await host.ok('pause', 'box');
      expect(await host.ok('ps', '--format', '{{.Status}}', '--filter', 'name=box')).toMatch(/\(Paused\)$/);
      expect((await host.docker(['exec', 'box', 'true'])).stderr).toMatch(/is paused, unpause the container/);
      await host.ok('unpause', 'box');
    });

    test('cannot be removed, and its name cannot be reused', async () => {
      expect((await host.docker(['rm', 'box'])).stderr).toContain('container is running');
      const again = await host.docker(['create', '--name', 'box', 'busybox']);
      expect(again.stderr).toContain('Conflict. The container name "/box" is already in use by container');
    });
  });

  test('logs supports --follow, --tail and --timestamps', async () => {
    await host.ok('run -d --name talk busybox sh -c', 'for i in 1 2 3; do echo $i; sleep 0.1; done');
    expect(await host.ok('logs', '-f', 'talk')).toBe('1\n2\n3');
    expect(await host.ok('logs', '--tail', '1', '-t', 'talk')).toMatch(/^\d{4}-\d\d-\d\dT[\d:.]{18}Z 3$/);
    expect(await host.ok('wait', 'talk')).toBe('0');
    expect(await host.ok('ps', '-a', '--filter', 'name=talk', '--format', '{{.Status}}')).toMatch(
      /^Exited \(0\)/,
    );
    await host.ok('rm', 'talk');
  });

  test('attach waits for the container and returns its exit code', async () => {
    await host.ok('run', '-d', '--name', 'late', 'busybox', 'sh', '-c', 'sleep 0.5; echo attached; exit 5');
    const attached = await host.docker(['attach', 'late']);
    expect([attached.code, attached.stdout]).toEqual([5, 'attached\n']);
    await host.ok('rm', 'late');
  });

  test('renames, kills, starts, restarts, stops and removes a container', async () => {
    await host.ok('run', '-d', '--name', 'first', 'busybox', 'sleep', '1000');
    await host.ok('rename', 'first', 'second');
    await host.ok('kill', 'second');
    expect(await host.ok('wait', 'second')).toBe('137');
    expect((await host.docker(['kill', 'second'])).stderr).toContain('is not running');
    await host.ok('start', 'second');
    await host.ok('restart', '-t', '0', 'second');
    await host.ok('stop', '-t', '0', 'second');
    await host.ok('rm', 'second');
    expect((await host.docker(['inspect', 'second'])).stderr).toContain('No such object: second');
    expect((await host.docker(['logs', 'second'])).stderr).toContain('No such container: second');
  });

  test('kill and stop return once the container has exited, with the exit code set and the name released', async () => {
    const trap = ['busybox', 'sh', '-c', 'trap "exit 3" TERM; while :; do sleep 0.05; done'];
    const state = ['inspect', '-f', '{{.State.Status}} {{.State.ExitCode}}', 'brief'];
    for (const [verb, expectedState] of [
      [['kill'], 'exited 137'],
      [['kill', '-s', 'TERM'], 'exited 3'],
      [['stop'], 'exited 3'],
    ] as const) {
      await host.ok('run', '-d', '--restart', 'always', '--name', 'brief', ...trap);
      await host.ok('exec', 'brief', 'sleep', '0.2');
      await host.ok(...verb, 'brief');
      expect(await host.ok(...state)).toBe(expectedState);
      await host.ok('rm', 'brief');
      await host.ok('run', '-d', '--rm', '--name', 'brief', ...trap);
      await host.ok('exec', 'brief', 'sleep', '0.2');
      await host.ok(...verb, 'brief');
      expect(await host.fails(...state)).toContain('No such object');
    }
    await host.ok('run', '-d', '--rm', '--name', 'brief', ...trap);
    await host.ok('restart', '-t', '0', 'brief');
    expect(await host.ok(...state)).toBe('running 0');
    await host.ok('rm', '-f', 'brief');
  });

  test('wait returns at the first exit, even if a restart follows', async () => {
    const script = 'sleep 0.5; exit 5';
    await host.ok('run', '-d', '--restart', 'always', '--name', 'again', 'busybox', 'sh', '-c', script);
    expect(await host.ok('wait', 'again')).toBe('5');
    expect(await host.ok('wait', 'again')).toBe('5');
    await host.ok('rm', '-f', 'again');
  });

  test('a socket mounted into a container stays valid across a swarmd restart', async () => {
    await host.ok('run -d --name user -v', `${host.socketPath}:/d.sock`, 'busybox', 'sleep', '1000');
    const { ino } = statSync(host.socketPath);
    await host.killDaemon();
    // Sent while swarmd is down. The next swarmd responds.
    const early = host.ok('exec', 'user', 'stat', '-c', '%i', '/d.sock');
    await host.startDaemon();
    expect(await early).toBe(String(ino));
    expect(statSync(host.socketPath).ino).toBe(ino);
    await host.ok('rm', '-f', 'user');
  });

  test("a bind mount of /var/run/docker.sock uses the engine's socket if that path does not exist", async () => {
    // This /run exists only in the mount namespace of this swarmd.
    host.onHost('mount -t tmpfs none /run');
    const defaultSocket = '/var/run/docker.sock';
    const inode = ['busybox', 'stat', '-c', '%i', defaultSocket];
    const expected = String(statSync(host.socketPath).ino);
    expect(await host.ok('run', '--rm', '-v', `${defaultSocket}:${defaultSocket}`, ...inode)).toBe(expected);
    const mount = `type=bind,source=${defaultSocket},target=${defaultSocket}`;
    expect(await host.ok('run', '--rm', '--mount', mount, ...inode)).toBe(expected);
    expect(host.onHost('ls /run; umount -l /run')).toBe('');
  });

  test('containers on a user-defined network resolve each other by name', async () => {
    await host.ok('network', 'create', '--label', 'a=b', 'appnet');
    await host.ok('run -d --name server --network appnet --network-alias db busybox sleep 100');
    const ping = ['run', '--rm', '--network', 'appnet', 'busybox', 'ping', '-c1', '-W2', 'db'];
    expect(await host.ok(...ping)).toContain('1 packets received');
    expect((await host.docker(['network', 'rm', 'appnet'])).stderr).toContain('has active endpoints');
    await host.ok('network', 'disconnect', 'appnet', 'server');
    await host.ok('network', 'connect', '--alias', 'again', 'appnet', 'server');
    await host.ok('rm', '-f', 'server');
    await host.ok('network', 'rm', 'appnet');
    const missing = await host.docker(['run', '--rm', '--network', 'appnet', 'busybox', 'true']);
    expect([missing.code, missing.stderr]).toEqual([
      125,
      expect.stringContaining('network appnet not found'),
    ]);
    expect(missing.stderr).not.toContain('Unable to find image');
  });

  test('images are tagged, committed, saved, loaded and removed', async () => {
    await host.ok('run', '--name', 'maker', 'busybox', 'sh', '-c', 'echo made > /made');
    await host.ok('commit', '-m', 'made', '-a', 'Ada', 'maker', 'my/image:1');
    await host.ok('rm', 'maker');
    expect(await host.ok('inspect', '-f', '{{.Comment}} by {{.Author}}', 'my/image:1')).toBe('made by Ada');
    expect(await host.ok('history', '--format', '{{.Comment}}', 'my/image:1')).toMatch(/^made\n/);
    expect(await host.ok('run', '--rm', 'my/image:1', 'cat', '/made')).toBe('made');
    const archive = join(host.root, 'saved.tar');
    await host.ok('save', '-o', archive, 'my/image:1');
    await host.ok('rmi', 'my/image:1');
    expect(await host.ok('load', '-i', archive)).toBe('Loaded image: my/image:1');
    expect(
      await host.ok('images', '--filter', 'reference=my/*', '--format', '{{.Repository}}:{{.Tag}}'),
    ).toBe('my/image:1');
    await host.ok('rmi', 'my/image:1');
    expect((await host.docker(['history', 'my/image:1'])).stderr).toContain('No such image: my/image:1');
  });

  test('rejects an image of another platform, and load respects --platform', async () => {
    const archive = join(host.root, 'platform.tar');
    const other = ['--platform', 'linux/s390x'];
    for (const command of [
      ['save', ...other, '-o', archive, 'busybox'],
      ['history', ...other, 'busybox'],
      ['image', 'inspect', ...other, 'busybox'],
    ]) {
      expect(await host.fails(...command)).toContain('does not provide the specified platform (linux/s390x)');
    }
    const own = await host.ok('version', '--format', '{{.Server.Os}}/{{.Server.Arch}}');
    await host.ok('save', '--platform', own, '-o', archive, 'busybox');
    expect(await host.fails('load', ...other, '-i', archive)).toContain('has no image for linux/s390x');
    expect(await host.ok('load', '--platform', own, '-i', archive)).toBe('Loaded image: busybox:latest');
  });

  test('events report the lifecycle of a container', async () => {
    const since = String(Date.now() / 1000);
    await host.ok('run', '--rm', '--name', 'lived', 'busybox', 'true');
    const format = '{{.Action}}';
    const filters = ['--filter', 'type=container', '--filter', 'container=lived'];
    await expect
      .poll(() => host.ok('events', '--since', since, '--until', '0s', '--format', format, ...filters), {
        timeout: 15_000,
      })
      .toBe('create\nattach\nstart\ndie\ndestroy');
  });

  test('the detach keys emit a detach event and leave the process running', async () => {
    const since = String(Date.now() / 1000);
    await host.ok('run', '-dit', '--name', 'left', 'busybox', 'cat');
    // The docker CLI exits with 1 after a detach.
    onTerminal(host, 'docker attach --detach-keys=a,b left || true', 'ab');
    onTerminal(host, 'docker exec -it --detach-keys=a,b left cat || true', 'ab');
    const filters = [
      '--filter',
      'container=left',
      '--filter',
      'event=detach',
      '--filter',
      'event=exec_detach',
    ];
    await expect
      .poll(
        () => host.ok('events', '--since', since, '--until', '0s', '--format', '{{.Action}}', ...filters),
        { timeout: 15_000 },
      )
      .toBe('detach\nexec_detach');
    expect(await host.ok('inspect', '-f', '{{.State.Status}}', 'left')).toBe('running');
    await host.ok('rm', '-f', 'left');
  });

  test("uses the requested cgroup namespace mode, or the host's default", async () => {
    const isUnified = (await host.ok('info', '--format', '{{.CgroupVersion}}')) === '2';
    for (const [flags, mode] of [
      [[], isUnified ? 'private' : 'host'],
      [['--cgroupns=private'], 'private'],
      [['--cgroupns=host'], 'host'],
    ] as const) {
      await host.ok('run', '-d', '--name', 'grouped', ...flags, 'busybox', 'sleep', '1000');
      expect(await host.ok('inspect', '-f', '{{.HostConfig.CgroupnsMode}}', 'grouped')).toBe(mode);
      const own = await host.ok('exec', 'grouped', 'sh', '-c', 'grep -cv ":/$" /proc/self/cgroup || true');
      expect(own === '0').toBe(mode === 'private');
      await host.ok('rm', '-f', 'grouped');
    }
  });

  test('/.dockerenv exists in a container and its export, but not in its diff', async () => {
    await host.ok('run', '--name', 'marked', 'busybox', 'sh', '-c', 'test -f /.dockerenv && echo > /made');
    expect(await host.ok('wait', 'marked')).toBe('0');
    expect(await host.ok('diff', 'marked')).toBe('A /made');
    const archive = join(host.root, 'exported.tar');
    await host.ok('export', '-o', archive, 'marked');
    expect(execFileSync('tar', ['-tf', archive], { encoding: 'utf8' }).split('\n')).toContain('.dockerenv');
    await host.ok('rm', 'marked');
  });

  test('swarm commands outside a swarm suggest docker swarm init', async () => {
    for (const command of [
      ['node', 'ls'],
      ['service', 'ls'],
      ['network', 'create', '-d', 'overlay', 'x'],
    ]) {
      expect((await host.docker(command)).stderr).toContain(
        'This node is not a swarm manager. Use "docker swarm init"',
      );
    }
  });
});
