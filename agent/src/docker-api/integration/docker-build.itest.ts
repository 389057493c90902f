import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';

import { processesWith } from '../../engine/testing/leftovers.ts';
import { SwarmdFixture, hasDockerCli, type CliResult } from '../testing/swarmd-fixture.ts';

const BUILD_TIMEOUT_MS = 120_000;
const CLI = fileURLToPath(new URL('../../../../apps/cli/dist/swarm.mjs', import.meta.url));

/** Runs `docker build` with the unmodified docker CLI against the real builder. Needs root and git. */
describe.skipIf(!hasDockerCli())('docker build', () => {
  let host: SwarmdFixture;
  let context: string;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
  });

  afterAll(async () => {
    await host.stop();
  });

  beforeEach(async () => {
    context = await mkdtemp(join(host.root, 'context-'));
  });

  async function writeFiles(entries: Record<string, string>): Promise<void> {
    for (const [name, text] of Object.entries(entries)) {
      await mkdir(join(context, name, '..'), { recursive: true });
      await writeFile(join(context, name), text);
    }
  }

  function build(...args: string[]): Promise<CliResult> {
    return host.docker(['build', ...args, context], { timeoutMs: BUILD_TIMEOUT_MS });
  }

  async function mustBuild(...args: string[]): Promise<string> {
    const result = await build(...args);
    expect(result, result.stderr).toMatchObject({ code: 0 });
    return result.stdout;
  }

  const run = (image: string, script: string): Promise<string> =>
    host.ok('run', '--rm', '--network', 'none', image, 'sh', '-c', script);

  function leftovers(): string[] {
    const builds = join(host.root, 'data/engine/builds/work');
    const processes = processesWith(`${host.root}/run/engine/files/build-`);
    return [...(existsSync(builds) ? readdirSync(builds) : []), ...processes];
  }

  test('reads the Dockerfile from outside the context or from standard input', async () => {
    await writeFiles({ 'a.txt': 'from the context' });
    const outside = join(host.root, 'Dockerfile.outside');
    await writeFile(outside, 'FROM busybox\nCOPY a.txt /a\n');
    await mustBuild('-f', outside, '-t', 'outside');
    expect(await run('outside', 'cat /a')).toBe('from the context');
    const piped = await host.docker(['build', '-f', '-', '-t', 'piped', context], {
      input: 'FROM busybox\nCOPY a.txt /b\n',
      timeoutMs: BUILD_TIMEOUT_MS,
    });
    expect(piped, piped.stderr).toMatchObject({ code: 0 });
    expect(await run('piped', 'cat /b')).toBe('from the context');
  });

  test('COPY and ADD keep the owner and mode of an existing destination', async () => {
    await writeFiles({
      Dockerfile: 'FROM busybox\nCOPY --chown=7 sub /tmp\nADD root.tar /tmp\nCOPY . /tmp\n',
      'sub/file': 'x',
    });
    execFileSync('tar', ['-cf', 'root.tar', '--owner=7', '-C', 'sub', '.'], { cwd: context });
    await mustBuild('-t', 'destination');
    expect(await run('destination', 'stat -c %u:%a /tmp')).toBe('0:1777');
  });

  test('applies every common instruction', async () => {
    await writeFiles({
      Dockerfile: [
        'ARG BASE=nosuch',
        'FROM ${BASE} AS one',
        'ARG GREETING=hello',
        'WORKDIR /work',
        'RUN echo $GREETING > greeting && id -u > uid',
        'FROM busybox:latest AS two',
        'LABEL origin=file',
        'ENV A=1 B="two words"',
        'COPY --from=one /work/greeting /greeting',
        'COPY --chown=7:8 sub/ /sub/',
        'ADD archive.tar.gz /unpacked/',
        'SHELL ["/bin/sh", "-ec"]',
        'RUN test ! -e /sub/ignored && echo "$B" > /b',
        'HEALTHCHECK --interval=7s --retries=2 CMD test -e /b',
        'ONBUILD USER 0',
        'ONBUILD RUN touch /triggered',
        'VOLUME /data',
        'EXPOSE 80/udp',
        'USER 7',
        'STOPSIGNAL SIGINT',
        'CMD ["cat", "/b"]',
        'FROM two AS three',
        'RUN false',
      ].join('\n'),
      '.dockerignore': 'sub/ignored\n',
      'sub/file': 'kept',
      'sub/ignored': 'not wanted',
      'inside.txt': 'from an archive',
    });
    execFileSync('tar', ['-czf', 'archive.tar.gz', 'inside.txt'], { cwd: context });
    const output = await mustBuild(
      ...['-t', 'app:1', '-t', 'other/app', '--target', 'two', '--build-arg', 'BASE=busybox'],
      ...['--build-arg', 'GREETING=bonjour', '--label', 'origin2=flag'],
    );
    expect(output).toContain('Step 1/4 : FROM ${BASE} AS one');
    expect(output).toMatch(
      /Successfully built [0-9a-f]{12}\nSuccessfully tagged app:1\nSuccessfully tagged other\/app:latest\n$/,
    );
    const script =
      'cat /greeting /b; stat -c %u:%g /sub/file; cat /unpacked/inside.txt; echo; id -u; echo $A';
    expect(await run('app:1', script)).toBe('bonjour\ntwo words\n7:8\nfrom an archive\n7\n1');
    const [image] = JSON.parse(await host.ok('image', 'inspect', 'app:1'));
    expect(image.Config).toMatchObject({
      Healthcheck: { Test: ['CMD-SHELL', 'test -e /b'], Interval: 7_000_000_000, Retries: 2 },
      OnBuild: ['USER 0', 'RUN touch /triggered'],
      Labels: { origin: 'file', origin2: 'flag' },
      Volumes: { '/data': {} },
      ExposedPorts: { '80/udp': {} },
      StopSignal: 'SIGINT',
      Shell: ['/bin/sh', '-ec'],
      User: '7',
    });
    expect(Object.keys(image.Config.Labels)).toEqual(['origin', 'origin2']);
    await writeFiles({ Dockerfile: 'FROM app:1\nRUN test -e /triggered' });
    await rm(join(context, '.dockerignore'));
    await mustBuild('-t', 'child');
    // Cleanup runs after the build's response.
    await expect.poll(leftovers, { timeout: 20_000 }).toEqual([]);
  });

  test('swarm build provides secrets, an SSH agent and named contexts, and receives the output files', async () => {
    await writeFiles({
      Dockerfile: [
        'FROM busybox AS made',
        'RUN --mount=type=secret,id=word --mount=type=secret,id=file cat /run/secrets/word /run/secrets/file > /out',
        'RUN --mount=type=ssh test -S "$SSH_AUTH_SOCK"',
        'FROM scratch',
        'COPY --from=made /out /out',
        'COPY --from=more /extra /extra',
      ].join('\n'),
      secret: 'in a file',
      'more/extra': 'more',
    });
    const socket = join(context, 'agent');
    const agent = createServer((client) => client.end()).listen(socket);
    const swarm = (...args: readonly string[]): Promise<CliResult> =>
      host.client(process.execPath, ['--', CLI, ...args], {
        timeoutMs: BUILD_TIMEOUT_MS,
        env: {
          SKEP_HOST: `unix://${join(host.root, 'run/skep.sock')}`,
          word: 'hush, ',
          SSH_AUTH_SOCK: socket,
        },
      });
    try {
      const flags = ['--secret=id=word', `--secret=id=file,src=${context}/secret`, '--ssh=default'];
      const moreFlags = [`--build-context=more=${context}/more`, `--iidfile=${context}/iid`];
      const result = await swarm('build', ...flags, ...moreFlags, `--output=${context}/out`, context);
      expect(result, result.stderr).toMatchObject({ code: 0 });
      expect(readFileSync(join(context, 'out/out'), 'utf8')).toBe('hush, in a file');
      expect(readFileSync(join(context, 'out/extra'), 'utf8')).toBe('more');
      expect(readFileSync(join(context, 'iid'), 'utf8')).toMatch(/^sha256:[0-9a-f]{64}$/);
    } finally {
      agent.close();
    }
    expect(await swarm('build', '--secret=id=nobody', context)).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/id=nobody: file nobody not found/),
    });
  });

  test('a changed build argument changes the image, whichever instruction uses it', async () => {
    const lines = [
      'FROM busybox',
      'ARG V=1',
      'ENV V=$V',
      'LABEL l=$V',
      'WORKDIR /w$V',
      'RUN echo $V > /file',
    ];
    await writeFiles({ Dockerfile: lines.join('\n') });
    const buildAndInspect = async (...args: string[]): Promise<string> => {
      await mustBuild('-t', 'valued', ...args);
      const format = '{{index .Config.Env 1}} {{.Config.Labels.l}} {{.Config.WorkingDir}}';
      return `${(await host.ok('inspect', '--format', format, 'valued')).trim()} ${await run('valued', 'cat /file')}`;
    };
    expect(await buildAndInspect()).toBe('V=1 1 /w1 1');
    expect(await buildAndInspect('--build-arg', 'V=2')).toBe('V=2 2 /w2 2');
    await writeFiles({ Dockerfile: lines.join('\n').replace('V=1', 'V=3') });
    expect(await buildAndInspect()).toBe('V=3 3 /w3 3');
    // The same holds for the last instruction.
    await writeFiles({ Dockerfile: 'FROM scratch\nARG V=1\nCOPY Dockerfile /\nENV V=$V\n' });
    const buildAndReadEnv = async (...args: string[]): Promise<string> => {
      await mustBuild('-t', 'valued', ...args);
      return (await host.ok('inspect', '--format', '{{.Config.Env}}', 'valued')).trim();
    };
    expect(await buildAndReadEnv()).toContain('V=1');
    expect(await buildAndReadEnv('--build-arg', 'V=2')).toContain('V=2');
  });

  test('a second build is fully cached, and --no-cache bypasses the cache', async () => {
    await writeFiles({
      Dockerfile: 'FROM busybox\nCOPY file /file\nRUN cat /proc/sys/kernel/random/uuid > /random',
      file: 'a',
    });
    const first = await mustBuild('-q');
    expect(await mustBuild('-q')).toBe(first);
    expect(await mustBuild('-t', 'cached')).toContain('---> Using cache');
    await writeFiles({ file: 'b' });
    expect(await mustBuild('-q')).not.toBe(first);
    await writeFiles({ file: 'a' });
    expect(await mustBuild('-q')).toBe(first);
    expect(await mustBuild('-q', '--no-cache')).not.toBe(first);
    const usage = await host.ok('system', 'df', '--format', '{{.Type}} {{.TotalCount}} {{.Size}}');
    expect(usage).toMatch(/Build Cache [1-9]\d* [1-9]/);
    expect(await host.ok('builder', 'prune', '-f', '--all')).toMatch(
      /Total reclaimed space: [1-9]|Total:\s+[1-9]/,
    );
    expect(await host.ok('system', 'df', '--format', '{{.Type}} {{.TotalCount}}')).toContain('Build Cache 0');
    expect(await run('cached', 'cat /file')).toBe('a');
    expect(await mustBuild('-t', 'cached')).not.toContain('---> Using cache');
  });

  describe('--cache-from', () => {
    /** Prints a different value each time the RUN step is executed. */
    const uuid = 'cat /proc/sys/kernel/random/uuid';
    const DOCKERFILE = [
      'FROM busybox',
      'LABEL origin=cached',
      'ARG WHO=me',
      'ENV FIRST=1 SECOND="two words"',
      'COPY file /file',
      `RUN echo $WHO $SECOND > /who; ${uuid} > /one`,
      'ENV FIRST=$SECOND',
      'WORKDIR /work',
      `RUN ${uuid} > /two`,
      'CMD ["cat", "/one"]',
    ];

    async function pruneCache(): Promise<void> {
      await host.ok('builder', 'prune', '-f', '--all');
      expect(await host.ok('system', 'df', '--format', '{{.Type}} {{.TotalCount}}')).toContain(
        'Build Cache 0',
      );
    }

    test('reuses the steps of a loaded image up to the first changed one', async () => {
      await writeFiles({ Dockerfile: DOCKERFILE.join('\n'), file: 'a' });
      const first = (await mustBuild('-q', '-t', 'source')).trim();
      const [one, two] = [await run('source', 'cat /one'), await run('source', 'cat /two')];
      const archive = join(host.root, 'source.tar');
      await host.ok('save', '-o', archive, 'source');
      await host.ok('rmi', 'source');
      await pruneCache();
      await host.ok('load', '-i', archive);

      const fullyCached = await mustBuild('-t', 'whole', '--cache-from', 'source');
      expect(fullyCached.match(/Using cache/g)).toHaveLength(DOCKERFILE.length - 1);
      expect(await host.ok('inspect', '-f', '{{.Id}}', 'whole')).toBe(first);

      await pruneCache();
      const changed = DOCKERFILE.with(8, `RUN ${uuid} > /three`);
      await writeFiles({ Dockerfile: changed.join('\n') });
      const partlyCached = await mustBuild('-t', 'part', '--cache-from', 'source');
      expect(partlyCached.match(/Using cache/g)).toHaveLength(7);
      expect(await run('part', 'cat /one; pwd; echo $FIRST; ls /two 2>&1; true')).toBe(
        `${one}\n/work\ntwo words\nls: /two: No such file or directory`,
      );
      expect(await host.ok('inspect', '-f', '{{.Config.Labels.origin}} {{.Config.Cmd}}', 'part')).toBe(
        'cached [cat /one]',
      );

      await pruneCache();
      await writeFiles({ Dockerfile: DOCKERFILE.join('\n') });
      expect(await mustBuild('-t', 'anew', '--cache-from', 'source', '--no-cache')).not.toContain(
        'Using cache',
      );
      await writeFiles({ file: 'b' });
      const late = await mustBuild('-t', 'late', '--cache-from', 'nosuch', '--cache-from', 'source');
      expect(late).toContain(
        'WARNING: --cache-from nosuch was skipped: it is not on this host; pull it first\n',
      );
      expect(late.match(/Using cache/g)).toHaveLength(3);
      expect(await run('late', 'cat /two')).not.toBe(two);
    });

    test('warns about an image without cache metadata and continues', async () => {
      await writeFiles({ Dockerfile: `FROM busybox\nRUN ${uuid} > /one\nRUN true` });
      const output = await mustBuild('-t', 'other', '--cache-from', 'busybox');
      expect(output).toContain('WARNING: --cache-from busybox was skipped: it has no cache metadata');
      expect(output).toContain('Successfully tagged other:latest');
    });
  });

  test('reports the failed step and the cause', async () => {
    await writeFiles({ Dockerfile: 'FROM busybox\nRUN echo before; echo oops >&2; exit 7' });
    const failed = await build();
    expect(failed.code).toBe(7);
    expect(failed.stdout + failed.stderr).toContain('\x1b[91moops\n\x1b[0m');
    expect(failed.stderr).toContain(
      "The command '/bin/sh -c echo before; echo oops >&2; exit 7' returned a non-zero code: 7",
    );
    await writeFiles({ Dockerfile: 'FROM busybox\nCOPY nosuch /x' });
    expect((await build()).stderr).toContain('stat nosuch: file does not exist');
    await writeFiles({ Dockerfile: 'FROM busybox\nNONSENSE x' });
    expect((await build()).stderr).toContain('unknown instruction: NONSENSE');
    await writeFiles({ Dockerfile: 'FROM localhost:1/nosuch' });
    expect((await build()).stderr).toMatch(/localhost:1/);
    await writeFiles({ Dockerfile: 'FROM busybox' });
    expect((await build('--target', 'nosuch')).stderr).toContain('target stage "nosuch" could not be found');
    expect((await build('-f', 'Nosuch')).stderr).toMatch(/Nosuch/);
    expect((await build('-t', 'UPPER')).stderr).toMatch(/repository name must be lowercase|invalid/);
    // Cleanup runs after the build's response.
    await expect.poll(leftovers, { timeout: 20_000 }).toEqual([]);
  });

  test('RUN is isolated, uses a container network and respects resource limits', async () => {
    await writeFiles({
      Dockerfile: [
        'FROM busybox',
        'RUN grep -E "^(CapBnd|Seccomp):" /proc/self/status > /status',
        'RUN ! dd if=/dev/mem count=1 && mknod /tmp/disk b 254 0 && ! head -c1 /tmp/disk && rm /tmp/disk',
        'RUN ls /proc | grep -c "^[0-9]*$" > /processes; ip -o addr > /addresses; cat /etc/hosts > /seen-hosts',
        'RUN cat /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory.max > /limit 2>/dev/null || true',
      ].join('\n'),
    });
    await mustBuild('-t', 'seen', '--memory', '64m', '--add-host', 'known:10.1.2.3');
    expect(await run('seen', 'cat /status')).toBe('CapBnd:\t00000000a80425fb\nSeccomp:\t2');
    expect(Number(await run('seen', 'cat /processes'))).toBeLessThan(10);
    expect(await run('seen', 'cat /addresses')).toMatch(/eth0\s+inet 172\.17\./);
    expect(await run('seen', 'cat /seen-hosts')).toMatch(/10\.1\.2\.3\s+known/);
    expect(await run('seen', 'cat /limit')).toBe('67108864');
    await mustBuild('-t', 'alone', '--network', 'none', '--no-cache');
    expect(await run('alone', 'cat /addresses')).not.toContain('eth0');
  });

  test('symlinks and relative paths cannot escape the context', async () => {
    await symlink('/etc/passwd', join(context, 'link'));
    await writeFiles({ Dockerfile: 'FROM busybox\nCOPY link /stolen\nRUN cat /stolen' });
    expect((await build()).code).not.toBe(0);
    await writeFiles({ Dockerfile: 'FROM busybox\nCOPY ../../../../../../etc/passwd /stolen' });
    expect((await build()).code).not.toBe(0);
    await rm(join(context, 'Dockerfile'));
    await symlink('/etc/hostname', join(context, 'Dockerfile'));
    expect((await build()).code).not.toBe(0);
  });

  test('cancels the build when the client disconnects', async () => {
    await writeFiles({ Dockerfile: 'FROM busybox\nRUN echo started; sleep 1000' });
    const client = spawn('docker', ['build', context], {
      env: {
        ...process.env,
        DOCKER_HOST: `unix://${host.socketPath}`,
        DOCKER_CONFIG: join(host.root, 'cli'),
      },
    });
    for await (const chunk of client.stdout as AsyncIterable<Buffer>) {
      if (/^started$/m.test(chunk.toString())) {
        break;
      }
    }
    expect(leftovers()).not.toEqual([]);
    client.kill('SIGKILL');
    await once(client, 'close');
    await until(() => leftovers().length === 0);
    await writeFiles({ Dockerfile: 'FROM busybox\nRUN true' });
    await mustBuild();
  });

  test('uses a git repository as the context', async () => {
    const gitRoot = await mkdtemp(join(host.root, 'git-'));
    const git = (...args: string[]): string =>
      execFileSync(
        'git',
        ['-c', 'user.name=t', '-c', 'user.email=t@t', '-C', join(gitRoot, 'repo.git'), ...args],
        {
          encoding: 'utf8',
        },
      );
    execFileSync('git', ['init', '-q', '-b', 'main', join(gitRoot, 'repo.git')]);
    await mkdir(join(gitRoot, 'repo.git/sub'));
    await writeFile(join(gitRoot, 'repo.git/sub/Dockerfile'), 'FROM busybox\nCOPY file /from-git');
    await writeFile(join(gitRoot, 'repo.git/sub/file'), 'committed');
    git('add', '.');
    git('commit', '-qm', 'one');
    const daemon = host.inNamespaces('git', [
      ...['daemon', '--reuseaddr', '--listen=127.0.0.1', '--port=9418', '--export-all', '--verbose'],
      ...[`--base-path=${gitRoot}`, gitRoot],
    ]);
    try {
      await until(() => daemon.output().includes('Ready to rumble'));
      const response = await host.post(
        `/build?t=from-git&remote=${encodeURIComponent('git://127.0.0.1/repo.git#main:sub')}`,
      );
      expect(response).toContain('Successfully tagged from-git:latest');
      expect(await run('from-git', 'cat /from-git')).toBe('committed');
      const missing = await host.post(
        `/build?remote=${encodeURIComponent('git://127.0.0.1/repo.git#nosuch')}`,
      );
      expect(missing).toContain('failed to fetch the git repository');
    } finally {
      await daemon.stop();
    }
  });
});
