import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, test } from 'vitest';

import { callSocket, mustCall, run, waitUntil, type LocalResponse } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';
import { readCurlExamples } from './manual-examples.ts';
import { ShellClient } from './shell-client.ts';

/** Tests the REST API over the network, its history and its handling of invalid input. */
const fixture = new LabFixture({ hosts: 2, managers: 1, isReusable: true });
const { folder } = fixture;

interface CurlResponse {
  readonly status: number;
  readonly body: {
    readonly code?: string;
    readonly detail?: string;
    readonly errors?: readonly {
      readonly path: string;
      readonly line?: number;
      readonly column?: number;
      readonly message: string;
    }[];
  };
  readonly type: string;
}

/** Sends a request from the client namespace, by default with the administrator's token. */
async function curl(path: string, args: readonly string[] = [], token?: string): Promise<CurlResponse> {
  const bearer = token ?? readFileSync(fixture.report.admin.tokenFile, 'utf8').trim();
  const result = await fixture.client(
    'curl',
    '-s',
    '--max-time',
    '20',
    '--cacert',
    join(folder, 'ca.pem'),
    '-H',
    `Authorization: Bearer ${bearer}`,
    '-w',
    '\n%{http_code} %{content_type}',
    ...args,
    `https://10.88.0.1:8377${path}`,
  );
  const lines = result.stdout.split('\n');
  const [status = '0', type = ''] = (lines.pop() ?? '').split(' ');
  return {
    status: Number(status),
    type,
    body: JSON.parse(lines.join('\n') || 'null') as CurlResponse['body'],
  };
}

const json = (body: unknown): string[] => [
  '-H',
  'Content-Type: application/json',
  '-d',
  typeof body === 'string' ? body : JSON.stringify(body),
];
const service = (overrides: Record<string, unknown> = {}, container: Record<string, unknown> = {}) => ({
  name: 'bad',
  mode: { type: 'replicated', replicas: 1 },
  task: { container: { image: fixture.image, args: ['sleep', '1000'], ...container } },
  ...overrides,
});

beforeAll(async () => {
  const cluster = (await mustCall(fixture.lab.host('h1').paths.apiSocket, {
    method: 'GET',
    path: '/api/v1/cluster',
  })) as { ca: { certificatePem: string } };
  writeFileSync(join(folder, 'ca.pem'), cluster.ca.certificatePem);
  // The first start of PostgreSQL takes seconds, and only history requests depend on it.
  await waitUntil('the history is there', async () => (await curl('/api/v1/audit')).status === 200, {
    timeoutMs: 60_000,
    everyMs: 200,
  });
});

describe('docs/clients.md', () => {
  test('every curl example works as written', async () => {
    const env = {
      ...process.env,
      API: 'https://10.88.0.1:8377',
      TOKEN: readFileSync(fixture.report.admin.tokenFile, 'utf8').trim(),
      IMAGE: fixture.image,
    };
    const examples = readCurlExamples();
    expect(examples.length).toBeGreaterThan(5);
    for (const example of examples) {
      const result = await run(
        fixture.lab.client(['sh', '-c', example.replace('curl -s', 'curl -sS --fail-with-body')]),
        { env, cwd: folder },
      );
      expect(result.exitCode, `${example}\n${result.stdout}${result.stderr}`).toBe(0);
    }
  });
});

describe('invalid input gets a precise error', () => {
  test.each<[string, () => Promise<CurlResponse>, number, RegExp]>([
    ['malformed JSON', () => curl('/api/v1/services', json('{"name": ')), 400, /JSON/],
    ['an unknown field', () => curl('/api/v1/services', json(service({ colour: 'red' }))), 400, /colour/],
    ['a name with spaces', () => curl('/api/v1/services', json(service({ name: 'my web' }))), 400, /name/],
    [
      'negative replicas',
      () => curl('/api/v1/services', json(service({ mode: { type: 'replicated', replicas: -1 } }))),
      400,
      /replicas/,
    ],
    [
      'an unknown network',
      () =>
        curl(
          '/api/v1/services',
          json(service({ task: { container: { image: 'x' }, networks: [{ target: 'nowhere' }] } })),
        ),
      404,
      /network nowhere not found/,
    ],
    [
      'an invalid constraint',
      () =>
        curl(
          '/api/v1/services',
          json(
            service({
              task: { container: { image: 'x' }, placement: { constraints: ['node.colour==red'] } },
            }),
          ),
        ),
      400,
      /node\.colour/,
    ],
    [
      'a body of 10 MB',
      () => {
        writeFileSync(join(folder, 'big'), `{"name":"${'x'.repeat(10_000_000)}"}`);
        return curl('/api/v1/services', [
          '-H',
          'Content-Type: application/json',
          '--data-binary',
          `@${join(folder, 'big')}`,
        ]);
      },
      413,
      /large|limit/i,
    ],
    ['a wrong token', () => curl('/api/v1/nodes', [], 'not-a-token'), 401, /./],
    ['an unknown path', () => curl('/api/v1/nothing'), 404, /./],
    ['an unknown service', () => curl('/api/v1/services/nothing'), 404, /service nothing not found/],
    [
      'a stack with an error',
      () =>
        curl('/api/v1/stacks/bad', [
          '-X',
          'PUT',
          ...json({ source: 'services:\n  web:\n    image: a\n    colour: red\n' }),
        ]),
      400,
      /./,
    ],
    [
      'malformed YAML',
      () => curl('/api/v1/stacks/bad', ['-X', 'PUT', ...json({ source: 'services:\n  web: {image: a\n' })]),
      400,
      /./,
    ],
  ])('%s', async (_name, request, status, text) => {
    const response = await request();
    expect(response, JSON.stringify(response.body)).toMatchObject({ status });
    expect(response.type).toContain('application/problem+json');
    expect(`${response.body.detail ?? ''} ${JSON.stringify(response.body.errors ?? [])}`).toMatch(text);
  });

  test('tasks report an unsatisfiable constraint and an unknown image', async () => {
    await curl(
      '/api/v1/services',
      json(
        service({
          name: 'stuck',
          task: {
            container: { image: fixture.image },
            placement: { constraints: ['node.labels.zone==nowhere'] },
          },
        }),
      ),
    );
    await curl(
      '/api/v1/services',
      json(service({ name: 'missing' }, { image: '10.88.0.250:5000/no/such:image' })),
    );
    const errorOf = async (name: string) => {
      const { body } = await curl(`/api/v1/tasks?service=${name}`);
      return (body as unknown as { items: { status: { state: string; err?: string } }[] }).items
        .map(({ status }) => `${status.state} ${status.err ?? ''}`)
        .join('\n');
    };
    await waitUntil(
      'both report the reason',
      async () =>
        /pending.*constraint/.test(await errorOf('stuck')) &&
        /rejected.*(not found|No such image)/i.test(await errorOf('missing')),
      { timeoutMs: 30_000, everyMs: 300 },
    );
    for (const name of ['stuck', 'missing']) {
      await curl(`/api/v1/services/${name}`, ['-X', 'DELETE']);
    }
  });

  test('ten concurrent plans of maximum size block neither agents nor other clients', async () => {
    const text =
      'k: 1\n'.repeat(10_000) + Array.from({ length: 40_000 }, (_, i) => `k${String(i)}: 1\n`).join('');
    const file = join(folder, 'heavy.json');
    writeFileSync(file, JSON.stringify({ source: text.slice(0, 512 * 1024) }));
    const sinceMs = Date.now();
    let remaining = 10;
    const plans = Array.from({ length: remaining }, async () => {
      const response = await curl('/api/v1/stacks/heavy/plan', ['--max-time', '60', '-d', `@${file}`]);
      remaining -= 1;
      return response.status;
    });
    const latenciesMs: number[] = [];
    while (remaining > 0) {
      const startMs = performance.now();
      expect((await curl('/api/v1/nodes')).status).toBe(200);
      latenciesMs.push(performance.now() - startMs);
    }
    const statuses = await Promise.all(plans);
    expect(statuses.filter((status) => ![200, 413, 429].includes(status))).toEqual([]);
    expect(statuses).toContain(200);
    expect(latenciesMs.length).toBeGreaterThan(10);
    expect(Math.max(...latenciesMs)).toBeLessThan(5000);
    const { body } = await curl(`/api/v1/events?action=node&sinceMs=${String(sinceMs)}`);
    expect((body as unknown as { items: unknown[] }).items).toEqual([]);
  }, 120_000);

  test('rejects a join on a node that is already a member', async () => {
    const joinWith = async (token: string): Promise<LocalResponse> => {
      return callSocket(fixture.lab.host('h2').paths.apiSocket, {
        method: 'POST',
        path: '/local/v1/join',
        body: { remoteAddrs: ['10.88.0.1:2377'], token },
      });
    };
    const response = await joinWith('SWMTKN-1-nonsense');
    expect(response.status).toBeGreaterThanOrEqual(400);
    expect(response.status).not.toBe(500);
  });
});

describe('host resources', () => {
  test('a manager lists and modifies containers, images, volumes and volume files', async () => {
    const script = `echo hello; echo '{"code":"kept"}' > /data/note; sleep 1000`;
    const plain = ['--name', 'plain', '-v', 'stuff:/data', fixture.image, 'sh', '-c', script];
    await fixture.dockerOk('h2', 'run', '-d', ...plain);
    expect((await curl('/api/v1/containers?name=plain')).body).toMatchObject({
      items: [{ node: 'h2', state: 'running', mounts: [{ source: 'stuff' }] }],
      missing: [],
    });
    const user = { name: 'plain', isRunning: true };
    expect((await curl('/api/v1/volumes?name=stuff&measure=true')).body).toMatchObject({
      items: [{ node: 'h2', usedBy: [user], sizeBytes: 16 }],
    });
    expect((await curl('/api/v1/images')).body).toMatchObject({
      items: expect.arrayContaining([
        expect.objectContaining({ tags: expect.arrayContaining([fixture.image]) as unknown }),
      ]) as unknown,
    });
    expect((await curl('/api/v1/containers/plain/logs?node=h2')).body).toMatchObject({
      lines: [{ text: 'hello' }],
    });
    const shell = new ShellClient(fixture.lab.host('h1').paths.apiSocket, 'nodes/h2/containers/plain');
    await shell.run('cat /data/note', /kept/);
    shell.end();
    const file = (path: string): string => `/api/v1/volumes/stuff/file?node=h2&path=${path}`;
    expect(await curl(file('/note'))).toMatchObject({ status: 200, body: { code: 'kept' } });
    expect((await curl(file('/../../../db'))).status).toBe(404);
    await curl(file('/new'), ['-X', 'PUT', '--data-binary', 'from afar']);
    expect(await fixture.dockerOk('h2', 'exec', 'plain', 'cat', '/data/new')).toBe('from afar');
    expect((await curl('/api/v1/containers/plain?node=h2&force=true', ['-X', 'DELETE'])).status).toBe(200);
    expect((await curl('/api/v1/volumes/stuff?node=h2', ['-X', 'DELETE'])).status).toBe(412);
    expect((await curl('/api/v1/volumes/stuff?node=h2&force=true', ['-X', 'DELETE'])).status).toBe(200);
    expect(await fixture.dockerOk('h2', 'volume', 'ls', '-q')).not.toContain('stuff');
  });
});

describe('history', () => {
  test('the audit log records the action, source address and outcome', async () => {
    await curl('/api/v1/services', json(service({ name: 'audited' })));
    await curl('/api/v1/services', json(service({ name: 'audited' })));
    interface Entry {
      readonly action: string;
      readonly outcome: string;
      readonly actor: { readonly name: string; readonly from: string };
    }
    const find = async () =>
      ((await curl('/api/v1/audit?target=audited')).body as unknown as { items?: Entry[] }).items ?? [];
    await waitUntil('two audit entries', async () => (await find()).length >= 2, {
      timeoutMs: 15_000,
      everyMs: 200,
    });
    const entries = await find();
    expect(entries.map(({ outcome }) => outcome).sort()).toEqual(['failed', 'ok']);
    expect(entries[0]?.action).toBe('service.create');
    expect(entries[0]?.actor.from).toBe('10.88.0.200');
  });

  test('the cluster works while the database is stopped, and the history catches up', async () => {
    const signalPostgres = async (signal: string): Promise<void> => {
      const pidFile = join(fixture.lab.host('h1').paths.dataRoot, 'postgres', 'postmaster.pid');
      const found = await run([
        'find',
        join(fixture.lab.host('h1').paths.dataRoot, 'postgres'),
        '-name',
        'postmaster.pid',
      ]);
      const file = existsSync(pidFile) ? pidFile : found.stdout.trim();
      const script = `P=$(head -1 ${file}); kill -${signal} $P $(ps -o pid= --ppid $P)`;
      const result = await run(fixture.lab.host('h1').enter(['sh', '-c', script]));
      expect(result.exitCode, result.stderr).toBe(0);
    };
    await signalPostgres('STOP');
    try {
      expect((await curl('/api/v1/services', json(service({ name: 'dark' })))).status).toBe(201);
      await waitUntil(
        'the audit log is unavailable',
        async () => (await curl('/api/v1/audit')).status === 503,
        {
          timeoutMs: 20_000,
          everyMs: 300,
        },
      );
    } finally {
      await signalPostgres('CONT');
    }
    await waitUntil(
      'the entry from the outage is stored',
      async () => {
        const { body } = await curl('/api/v1/audit?target=dark');
        return (body as unknown as { items?: unknown[] }).items?.length === 1;
      },
      { timeoutMs: 30_000, everyMs: 300 },
    );
    await curl('/api/v1/services/dark', ['-X', 'DELETE']);
    await curl('/api/v1/services/audited', ['-X', 'DELETE']);
  });
});
