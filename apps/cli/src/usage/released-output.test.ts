import { expect, test } from 'vitest';

import { fakeManager, type Routes } from '../testing/fake-manager.ts';

const META = { id: 'id1', version: 1, createdAtMs: 0, updatedAtMs: 0 };
const PACKAGE = {
  digest: 'a'.repeat(64),
  kind: 'deb',
  version: '0.2.0',
  architecture: 'amd64',
  sizeBytes: 1,
};
const UPGRADED_NODE = {
  package: PACKAGE.digest,
  attempt: 0,
  nodeId: 'n1',
  name: 'h1',
  version: '0.1.0',
  step: 'ready',
  sinceMs: 0,
};

const ROUTES: Routes = {
  'GET /cluster/backups': {
    rev: 1,
    items: [{ ...META, name: 'b1', destination: '/mnt', nodeId: 'n1', endedAtMs: 0 }],
  },
  'GET /cluster/notification-channels': {
    items: [
      {
        name: 'ops',
        destination: { type: 'webhook', format: 'slack', host: 'chat.example', isSigned: false },
        minSeverity: 'error',
        language: 'en',
        setAtMs: 0,
        sentAtMs: 0,
        waiting: 0,
      },
    ],
  },
  'GET /registry-logins': { rev: 1, items: [{ ...META, registry: 'registry.example', username: 'ada' }] },
  'GET /upgrade': {
    rev: 1,
    item: {
      state: 'running',
      createdAtMs: 0,
      updatedAtMs: 0,
      run: 'r1',
      packages: [PACKAGE],
      parallel: 1,
      monitorMs: 1000,
      timeoutMs: 60_000,
      startedAtMs: 0,
      nodes: [{ ...UPGRADED_NODE, targetVersion: '0.2.0' }],
      skipped: [],
    },
  },
};

test.each([
  ['backup ls', '{{.Made}}|{{.Place}}|{{.State}}', /^.+ ago\|\/mnt\|good$/],
  [
    'notification ls',
    '{{.To}}|{{.From}}|{{.Sent}}|{{.State}}',
    /^slack webhook at chat.example\|error\|.+ ago\|well$/,
  ],
  ['registry ls', '{{.Account}}|{{.For}}|{{.Set}}', /^ada\|all services\|.+ ago$/],
  ['template ls', '{{.Name}}={{.Program}}', /^gitea=Gitea$/m],
  ['upgrade status', '{{.State}}|{{.Runs}}|{{.Gets}}', /^has its package\|0.1.0\|0.2.0$/],
])('%s keeps the template fields of 0.2.0', async (command, template, expected) => {
  const { swarm } = await fakeManager(ROUTES);
  const { stdout, stderr } = await swarm(`${command} --format ${template}`);
  expect(stdout.trim(), stderr).toMatch(expected);
});

test.each([
  ['backup ls', { destination: '/mnt', place: '/mnt' }],
  ['notification ls', { minSeverity: 'error', least: 'error', place: { form: 'slack' } }],
  ['upgrade status', { targetVersion: '0.2.0', wanted: '0.2.0' }],
])('%s keeps the JSON fields of 0.2.0', async (command, fields) => {
  const { swarm } = await fakeManager(ROUTES);
  expect(JSON.parse((await swarm(`${command} --format json`)).stdout)).toMatchObject([fields]);
});
