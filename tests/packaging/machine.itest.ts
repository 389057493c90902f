import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { reservePort } from '@skep/kernel/testing';
import { must, run, waitUntil, type CommandResult } from '@skep/lab';

/**
 * Tests `swarm machine` with a real VM. SKEP_MACHINE_IMAGE is the output of `npm run package -- --quick --only
 * machine`. The tests are skipped without it, because they take many minutes in software emulation.
 */
const IMAGE = process.env['SKEP_MACHINE_IMAGE'];
const SWARM = fileURLToPath(new URL('../../apps/cli/dist/swarm.mjs', import.meta.url));
const MINUTE_MS = 60_000;

describe.skipIf(IMAGE === undefined)('a machine', { timeout: 30 * MINUTE_MS }, () => {
  const home = mkdtempSync(join(tmpdir(), 'sm-'));
  const env: NodeJS.ProcessEnv = {
    PATH: process.env['PATH'],
    HOME: home,
  };
  const swarm = (...args: readonly string[]): Promise<CommandResult> =>
    run([process.execPath, SWARM, ...args], { env });
  const docker = async (...args: readonly string[]): Promise<string> => {
    const { exitCode, stdout, stderr } = await run(['docker', ...args], { env });
    expect(exitCode, stderr).toBe(0);
    return stdout.trim();
  };
  let [web, local] = [0, 0];

  beforeAll(async () => {
    [web, local] = [await reservePort(), await reservePort()];
    mkdirSync(join(home, 'site'));
    writeFileSync(join(home, 'site/index.html'), 'from the laptop\n');
    const tree = join(home, 'tree');
    mkdirSync(join(tree, 'bin'), { recursive: true });
    await must(['sh', '-c', `cp /bin/busybox ${tree}/bin/ && ln -s busybox ${tree}/bin/sh`]);
    await must(['tar', '-cf', join(home, 'busybox.tar'), '-C', tree, '.']);
  });

  afterAll(async () => {
    await swarm('machine', 'rm', '--force', 'skep');
    rmSync(home, { recursive: true, force: true });
  });

  test('is created by one command and becomes the context of docker and swarm', async () => {
    const sizes = ['--cpus', '2', '--memory', '2g', '--disk', '8g'];
    const created = await swarm('machine', 'create', '--image', IMAGE ?? '', ...sizes);
    expect(created.exitCode, created.stderr).toBe(0);
    expect(created.stdout).toMatch(/Console: https:\/\/localhost:\d+\/setup#token=/);
    expect(await docker('ps', '--quiet')).toBe('');
    expect(await docker('node', 'ls', '--format', '{{.Hostname}} {{.Status}}')).toBe('skep Ready');
    expect((await swarm('node', 'ls', '--format', '{{.Hostname}}')).stdout).toBe('skep\n');
  });

  test("forwards the ports of services and containers, and shares the host's files", async () => {
    await docker('import', join(home, 'busybox.tar'), 'try');
    const httpd = ['try', '/bin/busybox', 'httpd', '-f', '-p', '80', '-h', '/site'];
    const mount = ['--mount', `type=bind,source=${home}/site,target=/site`];
    await docker(
      'service',
      'create',
      '--quiet',
      '--name',
      'web',
      '-p',
      `${String(web)}:80`,
      ...mount,
      ...httpd,
    );
    await expectBody(web, 'from the laptop\n');
    const volume = ['-v', 'kept:/site', '-p', `127.0.0.1:${String(local)}:80`];
    await docker('run', '-d', '--name', 'local', '--restart', 'always', ...volume, ...httpd);
    await docker('exec', 'local', '/bin/busybox', 'sh', '-c', 'echo in a volume > /site/index.html');
    await expectBody(local, 'in a volume\n');
  });

  test('lets containers write files on the host', async () => {
    const write = 'echo from a container > /home/new; /bin/busybox cat';
    const mount = ['-v', `${home}/site:/home`];
    // Half-close: the input ends before the output.
    const output = await must(
      ['docker', 'run', '--rm', '-i', ...mount, 'try', '/bin/busybox', 'sh', '-c', write],
      { env, input: 'and back\n' },
    );
    expect(output).toBe('and back\n');
    expect(readFileSync(join(home, 'site/new'), 'utf8')).toBe('from a container\n');
  });

  test('restores its workloads after a restart', async () => {
    expect(await swarm('machine', 'stop')).toMatchObject({ exitCode: 0, stdout: 'skep\n' });
    expect(await docker('context', 'show')).toBe('default');
    await expect(fetch(`http://localhost:${String(web)}`)).rejects.toThrow();
    expect(await swarm('machine', 'start')).toMatchObject({ exitCode: 0 });
    await expectBody(web, 'from the laptop\n');
    await expectBody(local, 'in a volume\n');
    expect((await swarm('machine', 'ssh', 'hostname')).stdout).toBe('skep\n');
  });

  test('leaves nothing behind when removed', async () => {
    expect(await must(['ps', '-eo', 'args'])).toContain(home);
    expect(await swarm('machine', 'rm', 'skep')).toMatchObject({ exitCode: 6 });
    expect(await swarm('machine', 'rm', '--force', 'skep')).toMatchObject({ exitCode: 0, stdout: 'skep\n' });
    expect(await must(['ps', '-eo', 'args'])).not.toContain(home);
    expect(readdirSync(join(home, '.local/share/skep/machines'))).toEqual([]);
    expect(await docker('context', 'ls', '--quiet')).toBe('default');
    expect((await swarm('context', 'ls', '--quiet')).stdout).toBe('default\n');
  });
});

/** Waits until a web server on localhost returns the expected body. */
async function expectBody(port: number, expected: string): Promise<void> {
  let output = '';
  const hasBody = async (): Promise<boolean> => {
    output = await fetch(`http://localhost:${String(port)}/`, { signal: AbortSignal.timeout(20_000) }).then(
      (response) => response.text(),
      (error: unknown) => String(error),
    );
    return output === expected;
  };
  await waitUntil(`port ${String(port)} responds`, hasBody, { timeoutMs: 3 * MINUTE_MS }).catch(
    () => undefined,
  );
  expect(output).toBe(expected);
}
