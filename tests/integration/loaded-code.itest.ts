import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test, vi } from 'vitest';

import { run } from '@skep/lab';

import { LabFixture, SWARM_CLI } from './lab-fixture.ts';

// The hosts inherit the variable, and log each module that they load.
vi.stubEnv('NODE_DEBUG', 'skep-modules');
const fixture = new LabFixture({ hosts: 2, managers: 1, readsHistory: false });

/** The code that does the work of each optional feature. The controllers that wait for its first use are loaded. */
const FEATURES = {
  agent: {
    builds: /^(agent\/src\/engine\/(dockerfile|build\/solver)|libs\/buildkit|node_modules\/protobufjs)\//,
    'configuration file': /^node_modules\/yaml\//,
    domains: /^agent\/src\/proxy\/plan\/middleware-script/,
    'remote Docker API': /^agent\/src\/docker-api\/remote\/tls-listener/,
    'volume moves': /^agent\/src\/volume\/(sync\/sync-worker|transfer\/transfer-client|replication\/set-)/,
  },
  manager: {
    backups: /^libs\/controlplane\/src\/features\/backups\/(archive\/|storage-destination)/,
    email: /^node_modules\/nodemailer\//,
    'Git and stacks': /^(node_modules\/(yaml|age-encryption)\/|libs\/controlplane\/src\/features\/forge\/)/,
    'second factor': /^node_modules\/(@simplewebauthn|otpauth)\//,
    'SSO and ACME': /^node_modules\/(openid-client|oauth4webapi|jose)\//,
  },
};
/** Limits for the source of all loaded modules. */
const BYTES_MAX = { agent: 4_300_000, manager: 8_500_000 };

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
    const loaded = [...readFileSync(logs[program], 'utf8').matchAll(/^SKEP-MODULES \d+: (\S+) (\d+)$/gm)];
    const names = loaded.map(([, name = '']) => name);
    expect(names).toContain('node_modules/zod/index.js');
    for (const [feature, pattern] of Object.entries(FEATURES[program])) {
      expect
        .soft(
          names.filter((name) => pattern.test(name)),
          feature,
        )
        .toEqual([]);
    }
    expect(loaded.reduce((bytes, [, , size]) => bytes + Number(size), 0)).toBeLessThan(BYTES_MAX[program]);
  }
});

test('"swarm service ls" loads no schemas, texts or HTTP library', async () => {
  await createService('listed');
  const host = `unix://${fixture.lab.host('h1').paths.apiSocket}`;
  const { stdout, stderr } = await run([SWARM_CLI, '--host', host, 'service', 'ls'], { env: process.env });
  expect(stdout).toContain('listed');
  expect(stderr).toContain('libs/contract/src/shape.ts');
  expect(stderr).not.toMatch(/node_modules\/(?!commander)|reasons\/src\/en\.ts/);
});
