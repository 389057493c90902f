import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import { describe, expect, onTestFinished, test } from 'vitest';

import { ManualClock, tryParseJson } from '@skep/kernel';

import { forgeRepositoryOf, openForge, retryAtMsOf, sendJson, type Forge, type ForgeKind } from './index.ts';

const TOKEN = 'token-of-the-test';
const SHA = 'a'.repeat(40);
const NOW_MS = 1_700_000_000_000;
const STATUS = { state: 'pending', context: 'skep', description: 'Deploying' } as const;

interface Call {
  /** The method and the path, such as `GET /api/v3/user`. */
  readonly route: string;
  readonly query: URLSearchParams;
  readonly body: unknown;
}
interface Reply {
  readonly status?: number;
  readonly headers?: Record<string, string>;
  readonly json?: unknown;
}
interface Fake {
  readonly forge: Forge;
  readonly clock: ManualClock;
  readonly calls: (Call & { readonly status: number })[];
}

/** Serves an API with authentication and ETags. Its clock is one day ahead of the client's. */
async function serve(kind: ForgeKind, handle: (call: Call) => Reply): Promise<Fake> {
  const calls: Fake['calls'] = [];
  const clock = new ManualClock(NOW_MS - 86_400_000);
  const replyTo = async (request: IncomingMessage): Promise<Required<Reply>> => {
    const url = new URL(request.url ?? '', 'http://127.0.0.1');
    const call = {
      route: `${request.method ?? ''} ${url.pathname}`,
      query: url.searchParams,
      body: tryParseJson(await text(request)),
    };
    const reply = request.headers.authorization === `Bearer ${TOKEN}` ? handle(call) : { status: 401 };
    const etag = `"${createHash('sha256')
      .update(JSON.stringify(reply.json ?? null))
      .digest('hex')}"`;
    const status = reply.status ?? (request.headers['if-none-match'] === etag ? 304 : 200);
    calls.push({ ...call, status });
    return {
      status,
      json: reply.json,
      headers: { etag, date: new Date(NOW_MS).toUTCString(), ...(status === 304 ? {} : reply.headers) },
    };
  };
  const server = createServer((request, response) => {
    void replyTo(request).then(({ status, headers, json }) =>
      response.writeHead(status, headers).end(JSON.stringify(json)),
    );
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}/acme/shop.git`;
  return {
    calls,
    clock,
    forge: openForge(forgeRepositoryOf(url, { kind }), `${TOKEN}\n`, { send: sendJson, clock }),
  };
}

function pageOf(kind: ForgeKind, items: readonly unknown[], { query }: Call): Reply {
  const [page, size] = [Number(query.get('page')), Number(query.get('per_page'))];
  // Nothing listens at the origin of the link, so a client that follows it fails.
  const next =
    kind === 'github'
      ? { link: '<http://127.0.0.1:1/next>; rel="next"' }
      : { 'x-next-page': String(page + 1) };
  return {
    json: items.slice((page - 1) * size, page * size),
    headers: items.length > page * size ? next : {},
  };
}

const requestOf = (kind: ForgeKind, number: number, headId: number | null = 7): object =>
  kind === 'gitlab'
    ? {
        iid: number,
        title: 'Fix',
        author: { username: 'ann' },
        web_url: 'url',
        sha: SHA,
        source_branch: 'fix',
        target_branch: 'main',
        source_project_id: headId,
        target_project_id: 7,
        draft: true,
        extra: 1,
      }
    : {
        number,
        title: 'Fix',
        user: { login: 'ann' },
        html_url: 'url',
        head: { ref: 'fix', sha: SHA, repo: headId === null ? null : { id: headId } },
        base: { ref: 'main', repo: { id: 7 } },
        draft: true,
        extra: 1,
      };

const requestsOf = (kind: ForgeKind, length: number): object[] =>
  Array.from({ length }, (_, index) => requestOf(kind, index + 1));

const failureOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => undefined,
    (error: unknown) => error,
  );

describe.each([
  {
    kind: 'github',
    ref: 'refs/pull/1/head',
    scope: '"Pull requests" and "Commit statuses"',
    list: '/api/v3/repos/acme/shop/issues/1/comments',
    edit: 'PATCH /api/v3/repos/acme/shop/issues/comments',
  },
  {
    kind: 'gitlab',
    ref: 'refs/merge-requests/1/head',
    scope: 'scope "api"',
    list: '/api/v4/projects/acme%2Fshop/merge_requests/1/notes',
    edit: 'PUT /api/v4/projects/acme%2Fshop/merge_requests/1/notes',
  },
] as const)('$kind', ({ kind, ref, scope, list, edit }) => {
  test('converts requests, and treats an unknown head repository as a fork', async () => {
    const { forge } = await serve(kind, () => ({
      json: [requestOf(kind, 1), requestOf(kind, 2, 8), requestOf(kind, 3, null)],
    }));
    expect(await forge.listPullRequests()).toMatchObject([
      {
        number: 1,
        title: 'Fix',
        author: 'ann',
        url: 'url',
        sha: SHA,
        branch: 'fix',
        baseBranch: 'main',
        ref,
        isFork: false,
        isDraft: true,
      },
      { isFork: true },
      { isFork: true },
    ]);
  });

  test('recognizes a bot by its account and by its name', async () => {
    const by = (id: number, login: string, type: string): object => ({
      ...requestOf(kind, id),
      user: { login, type },
      author: { id, username: login },
    });
    const { forge } = await serve(kind, ({ route }) => ({
      json: route.includes('/users/')
        ? { bot: route.endsWith('/2') }
        : [by(1, 'abbot', 'User'), by(2, 'updater', 'Bot'), by(3, 'renovate-bot', 'User')],
    }));
    expect((await forge.listPullRequests()).map(({ isBot }) => isBot)).toEqual([false, true, true]);
  });

  test.each<[Reply, string]>([
    [{ json: { state: 'closed' } }, 'closed'],
    [{ json: { state: 'merged' } }, 'closed'],
    [{ json: { state: 'locked' } }, 'open'],
    [{ status: 404 }, 'notFound'],
  ])('a request with the response %j is %s', async (reply, state) => {
    const { forge, calls } = await serve(kind, () => reply);
    expect(await forge.stateOfRequest(7)).toBe(state);
    expect(calls[0]?.route).toMatch(/shop\/(pulls|merge_requests)\/7$/);
  });

  test('uses ETags, and finds a new page after an unchanged full one', async () => {
    let items = requestsOf(kind, 200);
    const { forge, calls } = await serve(kind, (call) => pageOf(kind, items, call));
    expect(await forge.listPullRequests()).toHaveLength(200);
    calls.length = 0;
    expect(await forge.listPullRequests()).toHaveLength(200);
    expect(new Set(calls.map(({ status }) => status))).toEqual(new Set([304]));
    items = requestsOf(kind, 201);
    expect(await forge.listPullRequests()).toHaveLength(201);
  });

  test('loses no request when another is closed between two pages', async () => {
    const items = requestsOf(kind, 150);
    const { forge } = await serve(kind, (call) => {
      if (call.query.get('page') === '2' && items.length === 150) {
        items.shift();
      }
      return pageOf(kind, items, call);
    });
    const numbers = (await forge.listPullRequests()).map(({ number }) => number);
    expect(numbers).toEqual(Array.from({ length: 149 }, (_, index) => index + 2));
  });

  test.each<[string, Reply]>([
    ['HTTP 502', { status: 502 }],
    ['redirects are not followed', { status: 301, headers: { location: '/moved' } }],
    ['unexpected response', {}],
    ['unexpected value', { json: [{}] }],
    ['incomplete', { json: [], headers: { 'x-next-page': '2' } }],
    ['incomplete', { json: [], headers: { 'x-total-count': '150' } }],
  ])('throws "%s" for a bad second page', async (message, reply) => {
    const items = requestsOf(kind, 150);
    const { forge } = await serve(kind, (call) =>
      call.query.get('page') === '1' ? pageOf(kind, items, call) : { status: 200, ...reply },
    );
    await expect(forge.listPullRequests()).rejects.toThrow(message);
  });

  test('throws above 2,000 requests', async () => {
    const items = requestsOf(kind, 2001);
    const { forge } = await serve(kind, (call) => pageOf(kind, items, call));
    await expect(forge.listPullRequests()).rejects.toThrow('more than 2000');
  });

  test.each([401, 403, 404])('names the permissions and hides the token for HTTP %i', async (status) => {
    const { forge } = await serve(kind, () => ({ status, json: { message: `denied ${TOKEN}` } }));
    const error = await failureOf(forge.verify());
    expect(String(error)).toContain(scope);
    expect(String(error)).not.toContain(TOKEN);
    expect(retryAtMsOf(error)).toBeUndefined();
  });

  test('keeps one comment of its own account', async () => {
    const commentOf = (id: number, author: number): object => ({
      id,
      body: '<!-- m -->\n\nold',
      user: { id: author },
      author: { id: author },
    });
    const comments = Array.from({ length: 120 }, (_, index) => commentOf(index + 1, 2));
    const { forge, calls } = await serve(kind, (call) => {
      if (call.route === `POST ${list}`) {
        comments.push(commentOf(500, 1));
        return { status: 201, json: { id: 500 } };
      }
      const replies: Record<string, Reply> = {
        [`GET ${list}`]: pageOf(kind, comments, call),
        [`${edit}/500`]: { json: { id: 500 } },
      };
      return call.route.endsWith('/user') ? { json: { id: 1 } } : (replies[call.route] ?? { status: 404 });
    });
    const upsert = (id?: string): Promise<string> => forge.upsertComment(1, { marker: 'm', body: 'new', id });
    expect(await Promise.all([upsert(), upsert(), upsert('499')])).toEqual(['500', '500', '500']);
    expect(comments).toHaveLength(121);
    calls.length = 0;
    await upsert('500');
    expect(calls).toMatchObject([{ route: `${edit}/500`, body: { body: '<!-- m -->\n\nnew' } }]);
  });
});

describe('rate limits', () => {
  const reset = String(NOW_MS / 1000 + 600);

  test.each<[string, ForgeKind, Reply, number]>([
    [
      'primary limit',
      'github',
      { status: 403, headers: { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': reset } },
      600_000,
    ],
    [
      'secondary limit',
      'github',
      {
        status: 403,
        headers: { 'retry-after': '30', 'x-ratelimit-remaining': '9', 'x-ratelimit-reset': reset },
      },
      30_000,
    ],
    [
      'secondary limit without headers',
      'github',
      { status: 403, json: { message: 'secondary rate limit' } },
      60_000,
    ],
    ['RateLimit-Reset', 'gitlab', { status: 429, headers: { 'ratelimit-reset': reset } }, 600_000],
    [
      'Retry-After date',
      'gitlab',
      { status: 429, headers: { 'retry-after': new Date(NOW_MS + 5000).toUTCString() } },
      5000,
    ],
    [
      'excessive Retry-After',
      'gitea',
      { status: 429, headers: { 'retry-after': '9999999999999999' } },
      3_660_000,
    ],
  ])('obeys the %s of %s', async (_name, kind, reply, delayMs) => {
    const replies = [reply];
    const { forge, clock, calls } = await serve(kind, () => replies.shift() ?? { json: [] });
    const retryAtMs = clock.nowMs() + delayMs;
    expect(retryAtMsOf(await failureOf(forge.listPullRequests()))).toBe(retryAtMs);
    clock.advance(delayMs - 1);
    expect(retryAtMsOf(await failureOf(forge.setStatus(SHA, STATUS)))).toBe(retryAtMs);
    expect(calls).toHaveLength(1);
    clock.advance(1);
    expect(await forge.listPullRequests()).toEqual([]);
  });

  test('backs off exponentially without headers', async () => {
    const { forge, clock } = await serve('github', () => ({ status: 429 }));
    for (const delayMs of [60_000, 120_000, 240_000]) {
      expect(retryAtMsOf(await failureOf(forge.verify()))).toBe(clock.nowMs() + delayMs);
      clock.advance(delayMs);
    }
  });

  test('pauses after the last request of the quota', async () => {
    const { forge, calls } = await serve('github', () => ({
      json: [],
      headers: { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': reset },
    }));
    await forge.listPullRequests();
    await expect(forge.listPullRequests()).rejects.toThrow('rate limit');
    expect(calls).toHaveLength(1);
  });
});

describe('GitHub', () => {
  test('shortens a status and removes emoji', async () => {
    const { forge, calls } = await serve('github', () => ({ status: 201, json: { id: 1 } }));
    await forge.setStatus(SHA, { ...STATUS, description: `🚀${'x'.repeat(200)}`, targetUrl: 'url' });
    expect(calls).toMatchObject([
      {
        route: `POST /api/v3/repos/acme/shop/statuses/${SHA}`,
        body: { state: 'pending', context: 'skep', description: `${'x'.repeat(139)}…`, target_url: 'url' },
      },
    ]);
  });

  test('finds the comment of an installation token', async () => {
    const replies: Record<string, Reply> = {
      'GET /api/v3/repos/acme/shop/issues/1/comments': {
        json: [1, 2].map((id) => ({ id, body: '<!-- m -->', user: { id: id + 10 } })),
      },
      'POST /api/graphql': { json: { data: { viewer: { databaseId: 12 } } } },
      'PATCH /api/v3/repos/acme/shop/issues/comments/2': { json: { id: 2 } },
    };
    const { forge } = await serve('github', ({ route }) => replies[route] ?? { status: 403 });
    expect(await forge.upsertComment(1, { marker: 'm', body: 'new' })).toBe('2');
  });

  test.each<[scopes: string | undefined, isPrivate: boolean, push: boolean, result: string]>([
    ['gist, repo', true, true, 'undefined'],
    ['public_repo', false, true, 'undefined'],
    [undefined, true, false, 'undefined'],
    ['', false, true, 'a scope is missing'],
    ['repo:status', true, true, 'a scope is missing'],
    ['repo', true, false, 'no write access'],
  ])('verifies the scopes %o (private: %s, push: %s)', async (scopes, isPrivate, push, result) => {
    const repository = {
      json: { private: isPrivate, permissions: { push } },
      headers: scopes === undefined ? {} : { 'x-oauth-scopes': scopes },
    };
    const { forge } = await serve('github', ({ route }) =>
      route.endsWith('/pulls') ? { json: [] } : repository,
    );
    expect(String(await failureOf(forge.verify()))).toContain(result);
  });
});

describe('GitLab', () => {
  test('converts a status, and accepts only a rejected transition to the same state', async () => {
    const { forge, calls } = await serve('gitlab', () => ({
      status: 400,
      json: { message: 'Cannot transition status via :enqueue from :pending' },
    }));
    await forge.setStatus(SHA, STATUS);
    const long = 'x'.repeat(256);
    await expect(
      forge.setStatus(SHA, { ...STATUS, state: 'failure', description: long, targetUrl: long }),
    ).rejects.toThrow('HTTP 400');
    expect(calls[1]?.body).toEqual({ state: 'failed', name: 'skep', description: `${'x'.repeat(254)}…` });
  });

  test('names the ref of the request for a commit of a fork', async () => {
    const replies: Reply[] = [
      { json: [requestOf('gitlab', 4, 8)] },
      { status: 404, json: { message: '404 References for commit Not Found' } },
    ];
    const { forge, calls } = await serve('gitlab', () => replies.shift() ?? { status: 201, json: { id: 1 } });
    await forge.listPullRequests();
    await forge.setStatus(SHA, STATUS);
    expect(calls[2]?.body).toMatchObject({ ref: 'refs/merge-requests/4/head' });
  });

  test('escapes quick actions', async () => {
    const { forge, calls } = await serve('gitlab', () => ({ json: { id: 1 } }));
    await forge.upsertComment(1, { marker: 'm', body: '/close\na/b\n/merge', id: '1' });
    expect(calls[0]?.body).toEqual({ body: '<!-- m -->\n\n\\/close\na/b\n\\/merge' });
  });

  test.each<[scopes: string[] | undefined, level: number | undefined, result: string]>([
    [['api'], 30, 'undefined'],
    [undefined, undefined, 'undefined'],
    [['read_api'], 30, 'read-only'],
    [['api'], 20, 'lower than Developer'],
  ])('verifies the scopes %o with the access level %s', async (scopes, level, result) => {
    const replies: Reply[] = [
      { json: [] },
      {
        json: {
          permissions: {
            project_access: null,
            group_access: level === undefined ? null : { access_level: level },
          },
        },
      },
      scopes === undefined ? { status: 404 } : { json: { scopes } },
    ];
    const { forge } = await serve('gitlab', () => replies.shift() ?? {});
    expect(String(await failureOf(forge.verify()))).toContain(result);
  });
});
