import { execFileSync, spawn } from 'node:child_process';
import { mkdir, mkdtemp, readFile, readdir, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';

import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';

import { findDebianClient } from '@skep/lab/clients';
import { processesWith } from '../../engine/testing/leftovers.ts';
import { SwarmdFixture, hasDockerCli, type CliResult } from '../testing/swarmd-fixture.ts';

const BUILD_TIMEOUT_MS = 120_000;

/** The oldest and newest plugin versions in common use: those of Debian 13 and the current ones. */
const VERSIONS = [
  ['Debian 13’s', 'buildx', 'compose'],
  ['today’s', 'buildx-of-today', 'compose-of-today'],
] as const;

describe.each(hasDockerCli() ? VERSIONS : [])('%s plugins', (version, ...plugins) => {
  const [buildx, compose] = plugins.map(findDebianClient);
  let host: SwarmdFixture;
  let context: string;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
    await host.addPlugin(buildx ?? '');
    await host.addPlugin(compose ?? '');
  });

  afterAll(async () => {
    await host.stop();
  });

  beforeEach(async () => {
    context = await mkdtemp(join(host.root, 'context-'));
  });

  async function writeFiles(entries: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, text] of Object.entries(entries)) {
      await mkdir(join(context, name, '..'), { recursive: true });
      await writeFile(join(context, name), text);
    }
  }

  function docker(...args: readonly string[]): Promise<CliResult> {
    return host.docker(args, { directory: context, timeoutMs: BUILD_TIMEOUT_MS, env: { TOKEN: 's3cr3t' } });
  }

  /** Runs a command that must succeed, and returns its stdout and stderr. */
  async function outputOf(...args: readonly string[]): Promise<string> {
    const result = await docker(...args);
    expect(result, `docker ${args.join(' ')}: ${result.stderr}`).toMatchObject({ code: 0 });
    return `${result.stdout}${result.stderr}`;
  }

  test('docker build applies tags, build arguments, secrets and named contexts', async () => {
    await writeFiles({
      Dockerfile: [
        'FROM busybox AS base',
        'ARG GREETING',
        'COPY . /all/',
        'COPY --from=more extra /extra',
        'RUN --mount=type=secret,id=TOKEN test "$(cat /run/secrets/TOKEN)" = s3cr3t && echo $GREETING > /said',
        'RUN --mount=type=cache,target=/kept echo x >> /kept/times && wc -l < /kept/times > /times',
        'COPY <<END /doc',
        'a document',
        'END',
      ].join('\n'),
      '.dockerignore': 'ignored\n',
      ignored: 'x',
      'folder/file': 'content',
      'more/extra': 'extra',
    });
    const flags = ['--build-arg', 'GREETING=hello', '--secret', 'id=TOKEN', '--build-context', 'more=more'];
    const output = await outputOf('build', '-t', 'app:1', '-t', 'second', '--iidfile', 'iid', ...flags, '.');
    expect(output).toMatch(/load build context/);
    expect(output).toMatch(/RUN --mount=type=secret/);
    const id = await readFile(join(context, 'iid'), 'utf8');
    expect(output).toContain(`writing image ${id}`);
    expect(output).toMatch(/naming to \S+\/app:1/);
    expect(await outputOf('images', '--no-trunc', '--format', '{{.Repository}}:{{.Tag}} {{.ID}}')).toContain(
      `app:1 ${id}`,
    );
    const script = 'ls /all; cat /extra /said /times /doc /all/folder/file';
    const printed = await outputOf('run', '--rm', '--network', 'none', 'second', 'sh', '-c', script);
    expect(printed.split('\n')).toEqual([
      'Dockerfile',
      'folder',
      'more',
      'extra' + 'hello',
      '1',
      'a document',
      'content',
    ]);
    // A second build is fully cached and produces the same image.
    expect(await outputOf('build', '--iidfile', 'iid', ...flags, '.')).toContain('CACHED');
    expect(await readFile(join(context, 'iid'), 'utf8')).toBe(id);
  });

  test('a later build sends only changed files, and sees every kind of change', async () => {
    await writeFiles({ Dockerfile: 'FROM scratch\nCOPY src /', 'src/large': 'x'.repeat(2_000_000) });
    const shell = (script: string): string =>
      execFileSync('sh', ['-ec', script], { cwd: context }).toString();
    const list = (folder: string): string =>
      shell(`cd ${folder}; find . -mindepth 1 -printf '%p %y %m %l\\n' -type f -exec cksum {} ';' | sort`);
    const buildAfter = async (change: string): Promise<string> => {
      shell(`rm -rf out; cd src; ${change}`);
      const log = await outputOf('build', '--progress=plain', '--output=out', '.');
      expect(list('out')).toBe(list('src'));
      return log;
    };
    const sentLarge = /transferring context: 2\.0\dMB/;
    const create = 'mkdir d gone; echo 1 | tee a d/f gone/f file mode pinned; ln a hard; ln -s d link';
    expect(await buildAfter(`${create}; touch -d @1 pinned`)).toMatch(sentLarge);
    const change = 'rm -r d gone file link; mkdir file link; echo 2 | tee a d link/f pinned; chmod 700 mode';
    expect(await buildAfter(`${change}; touch -d @1 pinned`)).not.toMatch(sentLarge);
    expect(await buildAfter('printf y 1<>large')).toMatch(sentLarge);
  });

  test('a failed step shows its lines of the Dockerfile', async () => {
    await writeFiles({ Dockerfile: 'FROM busybox\n\nRUN echo before && \\\n  exit 7\n' });
    const { code, stderr } = await docker('build', '.');
    expect(code).toBe(1);
    expect(stderr).toContain('before');
    expect(stderr).toMatch(/did not complete successfully: exit code: 7/);
    expect(stderr).toMatch(/Dockerfile:3/);
    expect(stderr).toMatch(/3 \| >>> RUN echo before/);
  });

  test('exports files to the client, and reads a Dockerfile from standard input', async () => {
    await writeFiles({ Dockerfile: 'FROM scratch\nCOPY a /dir/a\n', a: 'content' });
    await outputOf('build', '--output', 'type=local,dest=out', '.');
    expect(await readFile(join(context, 'out/dir/a'), 'utf8')).toBe('content');
    await outputOf('build', '--output', 'type=tar,dest=out.tar', '.');
    expect((await readFile(join(context, 'out.tar'))).includes('dir/a')).toBe(true);
    const piped = await host.docker(['build', '-q', '-'], {
      input: 'FROM busybox\nRUN true\n',
      timeoutMs: BUILD_TIMEOUT_MS,
    });
    expect(piped, piped.stderr).toMatchObject({ code: 0, stdout: expect.stringMatching(/^sha256:/) });
  });

  test('builds a small context archive from standard input', async () => {
    await writeFiles({ Dockerfile: 'FROM scratch\nCOPY a /\n', a: 'from stdin' });
    const input = execFileSync('tar', ['-cz', '-C', context, '.']);
    const built = await host.docker(['build', '-o', '-', '-'], { input, timeoutMs: BUILD_TIMEOUT_MS });
    expect(built, built.stderr).toMatchObject({ code: 0, stdout: expect.stringContaining('from stdin') });
  });

  test('preserves unusual file names', async () => {
    const names = ['\uFEFFbom', 'new\nline', 'back\\slash', '%41+', 'x'.repeat(255)];
    await writeFiles(Object.fromEntries(names.map((name) => [name, 'x'])));
    await writeFiles({ Dockerfile: 'FROM scratch\nCOPY . /\n' });
    await outputOf('build', '-o', 'out', '.');
    expect((await readdir(join(context, 'out'))).sort()).toEqual([...names, 'Dockerfile'].sort());
  });

  // buildx 0.13 has no history command.
  if (version === 'today’s') {
    test('buildx history lists, inspects, replays and removes a build', async () => {
      await writeFiles({ Dockerfile: 'FROM busybox\nARG N\nRUN echo sum=$((N + 1)) && exit 3\n' });
      await docker('build', '--build-arg', 'N=41', '.');
      const history = (...args: string[]): Promise<string> => outputOf('buildx', 'history', ...args);
      const record = JSON.parse(await history('inspect', '--format', 'json')) as { Ref: string };
      expect(record).toMatchObject({ Status: 'failed', BuildArgs: [{ Name: 'N', Value: '41' }] });
      expect(await history('ls', '--filter', 'status=error')).toContain(record.Ref);
      expect(await history('logs', record.Ref)).toContain('sum=42');
      await history('rm', record.Ref);
      expect(await history('ls')).not.toContain(record.Ref);
    });
  }

  test('bake builds a target that depends on another', async () => {
    await writeFiles({
      'docker-bake.hcl': `
        group "default" { targets = ["app"] }
        target "base" { dockerfile-inline = "FROM busybox\\nRUN echo base > /base" }
        target "app" {
          contexts = { start = "target:base" }
          dockerfile-inline = "FROM start\\nRUN echo app > /app"
          tags = ["baked"]
        }`,
    });
    await outputOf('buildx', 'bake');
    expect(await outputOf('run', '--rm', '--network', 'none', 'baked', 'cat', '/base', '/app')).toBe(
      'base\napp\n',
    );
  });

  test('compose up --build builds the images, and keeps the containers if nothing changed', async () => {
    await writeFiles({
      'compose.yaml': [
        'services:',
        '  a: { build: { context: ., target: a }, command: sleep 100, stop_grace_period: 0s }',
        '  b: { build: { context: ., target: b, args: [X=1] }, command: sleep 100, stop_grace_period: 0s }',
      ].join('\n'),
      Dockerfile: 'FROM busybox AS a\nCOPY file /\nFROM a AS b\nARG X\nRUN echo $X > /x\n',
      file: 'content',
    });
    const project = ['compose', '--ansi=never', '-p', basename(context).toLowerCase()];
    try {
      await outputOf(...project, 'up', '-d', '--build');
      expect(await outputOf(...project, 'exec', 'b', 'cat', '/file', '/x')).toBe('content1\n');
      const before = await outputOf(...project, 'ps', '-q');
      await outputOf(...project, 'up', '-d', '--build');
      expect(await outputOf(...project, 'ps', '-q')).toBe(before);
    } finally {
      await outputOf(...project, 'down');
    }
  });

  test('Ctrl-C cancels the build and leaves no processes behind', async () => {
    await writeFiles({ Dockerfile: 'FROM busybox\nRUN echo begun && sleep 1000\n' });
    const client = spawn('docker', ['build', '--progress=plain', context], {
      env: {
        ...process.env,
        DOCKER_HOST: `unix://${host.socketPath}`,
        DOCKER_CONFIG: join(host.root, 'cli'),
      },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    let output = '';
    client.stderr.setEncoding('utf8').on('data', (text: string) => (output += text));
    await expect.poll(() => output, { timeout: 30_000 }).toMatch(/begun$/m);
    const runtimes = (): string[] => processesWith(`${host.root}/run/engine/files/build-`);
    expect(runtimes()).not.toEqual([]);
    const closed = new Promise((resolve) => client.once('close', resolve));
    client.kill('SIGINT');
    await closed;
    await expect.poll(runtimes, { timeout: 10_000 }).toEqual([]);
  });

  test('lists and inspects the builder, and shows and prunes the cache', async () => {
    expect(await outputOf('buildx', 'ls')).toMatch(/default/);
    expect(await outputOf('buildx', 'du')).toMatch(/Total:/);
    expect(await outputOf('builder', 'prune', '-a', '-f')).toMatch(/Total/);
    expect(await outputOf('buildx', 'inspect')).toMatch(/linux\/(amd64|arm64)/);
  });
});
