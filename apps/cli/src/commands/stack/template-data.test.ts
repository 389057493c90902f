import { expect, test } from 'vitest';

import { TEMPLATES, isGenerated } from '@skep/templates';

import { fakeManager } from '../../testing/fake-manager.ts';

const [PASSWORD = ''] = TEMPLATES.find(({ name }) => name === 'redis')!
  .questions.filter(isGenerated)
  .map(({ name }) => name);
const volume = {
  name: 'cache_data',
  type: 'volume',
  nodeId: 'n1',
  node: 'h1',
  nodeState: 'ready',
  state: 'unused',
  storage: 'local',
  hasData: true,
  users: [{ service: 'cache_redis', slot: 1 }],
};
const secret = { id: 's', version: 1, createdAtMs: 0, updatedAtMs: 0, spec: { name: 'cache_password' } };

async function plan(volumes: object[], secrets: object[], flags = '') {
  const { swarm, writes } = await fakeManager({
    'GET /nodes': { rev: 1, items: [] },
    'GET /stacks': { rev: 1, items: [] },
    'GET /secrets': { rev: 1, items: secrets },
    'GET /volume-placements': { rev: 1, items: volumes, isFailoverEnabled: false },
  });
  const { stderr } = await swarm(`stack plan --template redis -e NODE=h1 ${flags}cache`);
  return { stderr, password: new RegExp(`"${PASSWORD}":"([^"]*)"`).exec(writes.join())?.[1] };
}

test('a template keeps the secrets that a removed stack left with its volumes', async () => {
  expect((await plan([volume], [secret])).password).toBe('<unchanged>');
});

test('a template rejects old volumes whose secrets are gone, unless it gets the values', async () => {
  expect(await plan([volume], [])).toEqual({
    password: undefined,
    stderr: expect.stringMatching(`cache_data.*-e ${PASSWORD}=`) as string,
  });
  expect((await plan([volume], [], `-e ${PASSWORD}=old `)).password).toBe('old');
});

test.each([
  ['the volumes were removed', [], [secret]],
  ['the volumes are empty', [{ ...volume, hasData: false }], []],
  [
    'another stack uses the volumes',
    [{ ...volume, users: [{ service: 'cache_b_db', slot: 1, serviceId: 's' }] }],
    [],
  ],
])('a template generates new secrets if %s', async (_title, volumes, secrets) => {
  expect((await plan(volumes, secrets)).password).toMatch(/^\w{32}$/);
});
