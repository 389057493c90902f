import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { ENDPOINTS, STREAM_TOPICS, type Endpoint } from '@skep/contract';
import { UserRole } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

/** Every planted secret contains this marker. FORMS lists the encodings in which it could leak. */
const MARKER = 'PLANTED';
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const FORMS = [
  MARKER,
  base64(MARKER).slice(0, 8),
  base64(`x${MARKER}`).slice(2, 10),
  '$argon2',
  'PRIVATE KEY',
];

const SOURCE = `services:
  web:
    image: "web:\${TAG}"
    secrets: [typed, given, named, sent]
secrets:
  typed: {content: "PLANTED-typed"}
  given: {content: "user:\${PART}@db"}
  named: {environment: WHOLE}
  sent: {file: ./pw}
`;
const VARIABLES = { TAG: '1', PART: 'PLANTED-part', WHOLE: 'PLANTED-whole', UNUSED: 'PLANTED-unused' };
const FILES = { './pw': base64('PLANTED-sent') };

let cluster: FakeCluster;
let server: TestApiServer;
let admin: Record<string, string>;

beforeAll(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
  admin = await server.bearer('admin');
});

afterAll(async () => {
  await server.stop();
});

const deploy = (source: string, more: object = {}) =>
  server.request('PUT', '/api/v1/stacks/shop', { headers: admin, body: { source, ...more } });

/** Returns every GET response and state stream frame that a role receives. */
async function readEverything(role: UserRole): Promise<string> {
  const headers = await server.bearer(role);
  const names: Record<string, string> = {
    stack: 'shop',
    secret: 'shop_typed',
    service: 'shop_web',
    user: 'grace',
  };
  const responses: string[] = [];
  for (const [operation, endpoint] of Object.entries<Endpoint>(ENDPOINTS)) {
    // Join tokens and the unlock key are secrets that these endpoints return by design.
    if (endpoint.method === 'GET' && !['getLogs', 'getUnlockKey', 'getJoinTokens'].includes(operation)) {
      const path = endpoint.path.replace(/:(\w+)/g, (_, name: string) => names[name] ?? 'self');
      responses.push((await server.request('GET', `/api/v1${path}`, { headers })).text);
    }
  }
  const socket = await server.socket('/stream', headers, 'console.v1').open();
  socket.send({ t: 'hello', v: 1, build: 'b', locale: 'en', topics: STREAM_TOPICS });
  await until('the stream has reported the secrets', () =>
    JSON.stringify(socket.frames).includes('shop_typed'),
  );
  socket.ws.close();
  return [...responses, JSON.stringify(socket.frames)].join('\n');
}

describe('secrets from every input path', () => {
  const responses: string[] = [];

  beforeAll(async () => {
    const client = server.client(admin);
    const sent = { variables: VARIABLES, files: FILES };
    const plan = await client.call('planStack', {
      params: { stack: 'shop' },
      body: { source: SOURCE, ...sent },
    });
    const deployed = await client.call('deployStack', {
      params: { stack: 'shop' },
      body: { source: SOURCE, ...sent, planId: plan.planId },
    });
    await client.call('createSecret', { body: { name: 'db', data: base64('PLANTED-db') } });
    await client.call('createUser', {
      body: { name: 'grace', role: 'viewer', password: 'PLANTED-password' },
    });
    const totp = {
      id: 't',
      type: 'totp',
      createdAtMs: 1,
      lastStep: 1,
      encryptedSecret: 'PLANTED-totp',
    } as const;
    const secondFactor = { factors: [totp], recoveryCodeSha256s: ['PLANTED-digest'] };
    cluster.commit((tx) => tx.patch('user', tx.byName('user', 'grace')?.id ?? '', { secondFactor }));
    responses.push(JSON.stringify([plan, deployed]));
    const changed = await deploy(SOURCE.replace('"PLANTED-typed"', '"PLANTED-other"'), sent);
    expect(changed.status).toBe(200);
    responses.push(changed.text);
    const rejected = [
      deploy(SOURCE.replace('"PLANTED-typed"', '"PLANTED${%"'), sent),
      deploy(SOURCE.replace('"PLANTED-typed"', '[PLANTED]'), sent),
      deploy(SOURCE.replace('"PLANTED-typed"}', '"PLANTED'), sent),
      server.request('POST', '/api/v1/session', { body: { username: 'grace', password: 'PLANTED-wrong' } }),
      server.request('POST', '/api/v1/secrets', { headers: admin, raw: '{"name":"x","data":"PLANTED' }),
      server.request('POST', '/api/v1/secrets', { headers: admin, body: { name: 'x', data: 'PLANTED!' } }),
      server.request('POST', '/api/v1/secrets', {
        headers: admin,
        body: { name: 'db', data: base64('PLANTED') },
      }),
    ];
    for (const response of await Promise.all(rejected)) {
      expect(response.status).toBeGreaterThanOrEqual(400);
      responses.push(response.text);
    }
  });

  test.each(UserRole.options)('are not exposed to the role %s', async (role) => {
    const output = await readEverything(role);
    expect(output).toContain('shop_typed');
    expect(FORMS.filter((form) => output.includes(form))).toEqual([]);
  });

  test('appear in no response, log line, history record or stack source', () => {
    const history = JSON.stringify(cluster.first.historyAfter(0));
    const stacks = cluster.first.view((tx) => JSON.stringify(tx.list('stack')));
    expect(history).toContain('stackRevision');
    expect(stacks).toContain('<unchanged>');
    for (const text of [...responses, ...server.logLines, history, stacks]) {
      expect(FORMS.filter((form) => text.includes(form) && form !== '$argon2')).toEqual([]);
    }
  });

  test('are stored in secret objects and survive a redeploy of the redacted source', async () => {
    const data = (): string[] =>
      ['typed', 'given', 'named', 'sent'].map((name) =>
        cluster.first.view((tx) => Buffer.from(tx.byName('secret', `shop_${name}`)!.data).toString()),
      );
    const before = ['PLANTED-other', 'user:PLANTED-part@db', 'PLANTED-whole', 'PLANTED-sent'];
    expect(data()).toEqual(before);
    const redacted = await server.client(admin).call('getStackSource', { params: { stack: 'shop' } });
    const { status } = await deploy(redacted.source.replace('"web:', '"site:'), {
      variables: redacted.variables,
    });
    expect(status).toBe(200);
    expect(data()).toEqual(before);
  });

  test('cannot be guessed through plans', async () => {
    const plans = await Promise.all(
      ['PLANTED-typed', 'PLANTED-wrong', 'x'].map(async (guess) => {
        const source = SOURCE.replace('PLANTED-typed', guess);
        const body = { kind: 'stack', name: 'shop', source, variables: VARIABLES, files: FILES };
        return (await server.request('POST', '/api/v1/plan', { headers: admin, body })).text;
      }),
    );
    expect(JSON.parse(plans[0]!)).toMatchObject({ blockers: [] });
    expect(new Set(plans).size).toBe(1);
  });

  test.each(['viewer', 'operator'] as const)('%s can read neither the source nor a plan', async (role) => {
    const headers = await server.bearer(role);
    const body = { source: SOURCE };
    const denied = await Promise.all([
      server.request('GET', '/api/v1/stacks/shop/source', { headers }),
      server.request('POST', '/api/v1/stacks/shop/plan', { headers, body }),
      server.request('POST', '/api/v1/plan', { headers, body: { kind: 'stack', name: 'shop', ...body } }),
    ]);
    expect(denied.map(({ status }) => status)).toEqual([403, 403, 403]);
  });
});

test('the leader redacts stack sources that an earlier version stored', async () => {
  const old = new FakeCluster();
  old.commit((tx) =>
    tx.create('stack', {
      id: 'oldstack',
      name: 'shop',
      revision: 3,
      source: SOURCE,
      variables: VARIABLES,
      deployedBy: 'ada',
      releases: { history: [], good: [] },
    }),
  );
  const upgraded = await TestApiServer.start(old.first);
  try {
    const headers = await upgraded.bearer('admin');
    expect((await upgraded.request('GET', '/api/v1/stacks/shop/source', { headers })).text).not.toContain(
      MARKER,
    );
    const stored = (): string => old.first.view((tx) => JSON.stringify(tx.get('stack', 'oldstack')));
    await until('the text is cleaned', () => !stored().includes(MARKER));
    expect(JSON.parse(stored())).toMatchObject({
      revision: 3,
      variables: { TAG: '1', WHOLE: '<unchanged>' },
    });
  } finally {
    await upgraded.stop();
  }
});
