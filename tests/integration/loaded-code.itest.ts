import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test, vi } from 'vitest';

import { run } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';

// The hosts inherit the variable, and log each chunk that they load.
vi.stubEnv('NODE_DEBUG', 'skep-modules');
const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });

/** The libraries and code of optional features. */
const FEATURES = {
  agent: {
    'configuration file': /^agent\/src\/config\/yaml-settings/,
    'remote Docker API': /^agent\/src\/docker-api\/remote\/tls-listener/,
    'volume moves': /^agent\/src\/volume\/sync\/sync-worker/,
  },
  manager: {
    email: /^node_modules\/nodemailer\//,
    SOPS: /^node_modules\/age-encryption\//,
    'second factor': /^node_modules\/(@simplewebauthn|otpauth)\//,
    'SSO and ACME': /^node_modules\/(openid-client|oauth4webapi|jose)\//,
  },
};
/** Limits for the size of all loaded chunks and threads. */
const BYTES_MAX = { agent: 7_500_000, manager: 12_500_000 };
const FOLDERS = { agent: 'agent', manager: 'apps/manager', cli: 'apps/cli' };

/** Returns the source files and the size of the chunks that a log mentions. */
function loadedIn(log: string, program: keyof typeof FOLDERS): { files: string[]; bytes: number } {
  const path = new URL(`../../${FOLDERS[program]}/dist/sources.json`, import.meta.url);
  const sources = JSON.parse(readFileSync(path, 'utf8')) as Record<string, readonly string[]>;
  const chunks = [...log.matchAll(/^SKEP-MODULES \d+: (\S+) (\d+)$/gm)];
  return {
    files: chunks.flatMap(([, name = '']) => sources[name] ?? []),
    bytes: chunks.reduce((sum, [, , size]) => sum + Number(size), 0),
  };
}

async function createService(name: string): Promise<void> {
  await fixture.dockerOk(
    'h1',
    ...[
      'service',
      'create',
      '--detach',
      '--name',
      name,
      '--mode',
      'global',
      fixture.image,
      'sleep',
      '1000000',
    ],
  );
  await fixture.waitReplicas('h1', name, '2/2');
}

test('a cluster that only runs a service loads no optional feature', async () => {
  await createService('idle');
  const logs = {
    agent: fixture.lab.host('h2').paths.agentLog,
    manager: join(fixture.lab.host('h1').paths.dataRoot, 'log/manager.log'),
  };
  for (const program of ['agent', 'manager'] as const) {
    const { files, bytes } = loadedIn(readFileSync(logs[program], 'utf8'), program);
    expect(files).toContain('libs/model/src/service.ts');
    for (const [feature, pattern] of Object.entries(FEATURES[program])) {
      expect
        .soft(
          files.filter((name) => pattern.test(name)),
          feature,
        )
        .toEqual([]);
    }
    expect(bytes).toBeLessThan(BYTES_MAX[program]);
  }
});

test('"swarm service ls" loads no API schemas and no HTTP library', async () => {
  await createService('listed');
  const host = `unix://${fixture.lab.host('h1').paths.apiSocket}`;
  const { stdout, stderr } = await run([SWARM_CLI, '--host', host, 'service', 'ls'], { env: process.env });
  expect(stdout).toContain('listed');
  const { files } = loadedIn(stderr, 'cli');
  expect(files).toContain('libs/contract/src/shape.ts');
  expect(files.filter((path) => /undici|contract\/src\/endpoints\.ts/.test(path))).toEqual([]);
});
