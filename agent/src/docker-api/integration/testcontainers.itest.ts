import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { findDebianClient } from '@skep/lab/clients';
import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

const SESSION = fileURLToPath(new URL('../testing/testcontainers-session.ts', import.meta.url));
const plugin = hasDockerCli() ? findDebianClient('compose') : undefined;

/** Testcontainers for Node.js. Its reaper (Ryuk) is disabled, because it needs an external image. */
describe.skipIf(plugin === undefined)('Testcontainers', () => {
  let host: SwarmdFixture;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
    await host.addPlugin(plugin ?? '');
  });

  afterAll(async () => {
    await host.stop();
  });

  test('runs wait strategies, exec, build and Compose, and leaves no containers behind', async () => {
    const directory = join(host.root, 'suite');
    mkdirSync(directory);
    const result = await host.client(process.execPath, [SESSION, directory], {
      isOnHost: true,
      env: { TESTCONTAINERS_RYUK_DISABLED: 'true' },
      timeoutMs: 100_000,
    });
    expect(result, result.stderr).toMatchObject({ code: 0 });
    expect(JSON.parse(result.stdout.trim().split('\n').at(-1) ?? '')).toEqual({
      pages: { ports: 'hello', log: 'hello', http: 'hello', command: 'hello', health: 'hello' },
      containers: {
        exec: { output: expect.any(String) as string, stdout: '1\ncopied', stderr: 'oops\n', exitCode: 5 },
        afterwards: 'copied',
      },
      built: 'built',
      compose: 'hello',
    });
    expect(await host.ok('ps', '-aq')).toBe('');
    expect(await host.ok('network', 'ls', '-q', '--filter', 'type=custom')).toBe('');
  });
});
