import { spawn, spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { zstdCompressSync } from 'node:zlib';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const NODE = process.execPath;

/** Tests the host side with a fake QEMU. tests/packaging/machine.itest.ts uses a real one. */
describe('a machine', () => {
  const directory = mkdtempSync(join(tmpdir(), 'sm-'));
  const home = join(directory, 'home');
  const machines = join(home, '.local/share/skep/machines');
  const image = join(directory, 'skep-machine_0.1.0_amd64.tar');
  const env = {
    PATH: `${join(directory, 'bin')}${delimiter}${process.env['PATH'] ?? ''}`,
    HOME: home,
    STAND_IN_PORT: '18080',
    STAND_IN_CONFLICT: join(directory, 'conflict'),
  };

  async function swarm(...argv: readonly string[]) {
    const child = spawn(NODE, [here('../../dist/swarm.mjs'), ...argv], {
      env,
      cwd: directory,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const closed = new Promise<number | null>((resolve) => child.on('close', resolve));
    const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr)]);
    return { code: await closed, stdout, stderr };
  }

  beforeAll(() => {
    mkdirSync(home);
    mkdirSync(join(directory, 'bin'));
    const program = join(directory, 'bin/qemu-system-x86_64');
    writeFileSync(
      program,
      `#!/bin/sh\nexec ${NODE} --disable-warning=ExperimentalWarning '${here('testing/qemu-stand-in.ts')}' "$@"\n`,
    );
    chmodSync(program, 0o755);
    const files = {
      'machine.json': JSON.stringify({ version: '0.1.0', architecture: 'amd64' }),
      vmlinuz: 'kernel',
      initrd: 'first stage',
      'disk.img.zst': zstdCompressSync(Buffer.alloc(1024 ** 2)),
    };
    for (const [name, content] of Object.entries(files)) {
      writeFileSync(join(directory, name), content);
    }
    expect(spawnSync('tar', ['-cf', image, '-C', directory, ...Object.keys(files)]).status).toBe(0);
  });

  afterAll(async () => {
    await swarm('machine', 'rm', '--force', 'skep');
    rmSync(directory, { recursive: true, force: true });
  });

  test('is created, used, stopped, started and removed without leftovers', async () => {
    const created = await swarm('machine', 'create', '--cpus', '1', '--memory', '1g');
    expect(created.stderr).toContain('software emulation');
    expect(created, created.stderr).toMatchObject({ code: 0 });
    expect(created.stdout).toMatch(/^Machine "skep" is running \(software emulation\)\.\n/);
    expect(created.stdout).toMatch(/https:\/\/localhost:\d+\/setup#token=once\n/);
    expect(await swarm('machine', 'create')).toMatchObject({
      code: 4,
      stderr: expect.stringContaining('swarm machine start skep') as string,
    });

    const context = (await swarm('context', 'ls', '--format', 'json')).stdout;
    const host = `unix://${join(machines, 'skep/skep.sock')}`;
    expect(JSON.parse(context)).toContainEqual({ name: 'skep', host, current: true });
    expect((await swarm('machine', 'env')).stdout).toContain(`export SKEP_HOST='${host}'`);

    const list = await swarm('machine', 'ls');
    expect(list.stdout).toMatch(/^skep +running +1 +1 GiB .* 18080\/tcp/m);
    expect(list.stdout).toMatch(/18081\/tcp.* 18443\/tcp/);

    expect(await swarm('machine', 'stop')).toMatchObject({ code: 0, stdout: 'skep\n' });
    expect(await swarm('machine', 'stop')).toMatchObject({ code: 0, stdout: '' });
    expect((await swarm('context', 'ls')).stdout).toMatch(/^default \*/m);
    expect(await swarm('machine', 'ssh', 'true')).toMatchObject({ code: 6 });
    expect(await swarm('machine', 'start')).toMatchObject({ code: 0 });

    const { keeperPid } = JSON.parse(readFileSync(join(machines, 'skep/status.json'), 'utf8')) as {
      keeperPid: number;
    };
    // Killing the supervisor orphans QEMU.
    process.kill(keeperPid, 'SIGKILL');
    expect((await swarm('machine', 'ls')).stdout).toMatch(/^skep +off/m);
    expect(await swarm('machine', 'rm', 'skep')).toMatchObject({ code: 6 });
    expect(await swarm('machine', 'rm', '--force', 'skep')).toMatchObject({ code: 0, stdout: 'skep\n' });
    expect(readdirSync(machines)).toEqual([]);
    expect(spawnSync('ps', ['-ww', '-eo', 'args'], { encoding: 'utf8' }).stdout).not.toContain(directory);
    expect((await swarm('context', 'ls', '--quiet')).stdout).toBe('default\n');
  });

  test('starts although another program takes a port that was free', async () => {
    writeFileSync(env.STAND_IN_CONFLICT, '');
    const created = await swarm('machine', 'create', '--cpus', '1', '--memory', '1g');
    expect(created, created.stderr).toMatchObject({ code: 0 });
    expect(readdirSync(directory)).not.toContain('conflict');
    expect(await swarm('machine', 'rm', '--force', 'skep')).toMatchObject({ code: 0 });
  });

  test('reports missing prerequisites before it creates anything', async () => {
    expect(await swarm('machine', 'create', '--share', '/nowhere')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--share /nowhere: directory not found') as string,
    });
    expect(await swarm('machine', 'start', 'other')).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('swarm machine create') as string,
    });
    expect(readdirSync(machines)).toEqual([]);
  });
});
