import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { describe, expect, test } from 'vitest';
import type { z } from 'zod';

import { ERROR_CODES, SwarmError, isSwarmError } from '@skep/kernel';

import {
  API_PREFIX,
  ENDPOINTS,
  PERMISSIONS,
  ROLE_PERMISSIONS,
  createClient,
  fromProblem,
  toOpenApi,
  toProblem,
  type Endpoint,
  type HttpRequest,
} from './index.ts';

const rows = Object.entries<Endpoint>(ENDPOINTS);

describe('the endpoint table', () => {
  test('has each method and path once', () => {
    const keys = rows.map(([, { method, path }]) => `${method} ${path.replace(/:\w+/g, ':')}`);
    expect(new Set(keys).size).toBe(keys.length);
  });

  test.each(rows)('%s names the parameters of its path, and its example is valid', (_name, endpoint) => {
    const named = [...endpoint.path.matchAll(/:(\w+)/g)].map(([, name]) => name);
    expect(Object.keys((endpoint.params as z.ZodObject).shape)).toEqual(named);
    if (endpoint.example !== undefined) {
      expect(endpoint.body.safeParse(endpoint.example).error?.issues).toBeUndefined();
    }
  });

  test.each(rows)('%s rejects unknown keys', (_name, endpoint) => {
    expect(endpoint.query.safeParse({ nonsense: '1' }).success).toBe(false);
    expect(endpoint.params.safeParse({ nonsense: '1' }).success).toBe(false);
  });
});

test.each([
  [{ source: 'a' }, undefined],
  [{ revision: 3, reset: true, prune: false }, undefined],
  [{}, 'source: specify either source or the revision to roll back to'],
  [{ revision: 3, source: 'a' }, 'source: source cannot be combined with revision'],
  [{ revision: 3, files: {} }, 'files: files cannot be combined with revision'],
  [{ revision: 0 }, 'revision: Too small: expected number to be >0'],
])('a stack is planned from either a source or a revision: %j', (body, message) => {
  for (const operation of ['planStack', 'deployStack'] as const) {
    const issue = ENDPOINTS[operation].body.safeParse(body).error?.issues[0];
    expect(issue && `${issue.path.join('.')}: ${issue.message}`).toBe(message);
  }
});

test('the checked-in OpenAPI document matches the endpoint table', () => {
  const path = fileURLToPath(new URL('../../../docs/openapi.json', import.meta.url));
  const text = `${JSON.stringify(toOpenApi(), null, 2)}\n`;
  if (process.env['UPDATE_GOLDEN'] === '1' || !existsSync(path)) {
    writeFileSync(path, text);
  }
  expect(readFileSync(path, 'utf8') === text, 'run UPDATE_GOLDEN=1 vitest run libs/contract').toBe(true);
});

test('every reference in the OpenAPI document resolves to a schema', () => {
  const document = toOpenApi() as { components: { schemas: Record<string, unknown> } };
  const references = JSON.stringify(document).match(/"#\/components\/schemas\/[^"]+"/g) ?? [];
  expect(references.length).toBeGreaterThan(20);
  for (const reference of references) {
    expect(Object.keys(document.components.schemas)).toContain(reference.slice(22, -1));
  }
});

describe('roles', () => {
  test('are nested from viewer to admin, and admin has every permission', () => {
    const { viewer, operator, deployer, admin } = ROLE_PERMISSIONS;
    expect(operator).toEqual(expect.arrayContaining([...viewer]));
    expect(deployer).toEqual(expect.arrayContaining([...operator]));
    expect([...admin].sort()).toEqual([...PERMISSIONS].sort());
  });

  test.each(['joinToken.read', 'user.write', 'audit.read', 'secret.write'] as const)(
    'a viewer does not have %s',
    (permission) => {
      expect(ROLE_PERMISSIONS.viewer).not.toContain(permission);
    },
  );
});

describe('problems', () => {
  test.each(ERROR_CODES)('round-trips %s', (code) => {
    const error = new SwarmError(code, 'what is wrong', {
      fields: [{ path: 'spec.name', code: 'required', message: 'must be given' }],
      details: { serviceId: 'x' },
    });
    const problem = toProblem(error, { requestId: 'r1', instance: '/api/v1/services', rev: 5 });
    const decoded = fromProblem(problem.status, JSON.parse(JSON.stringify(problem)));
    expect([decoded.code, decoded.message, decoded.fields]).toEqual([code, error.message, error.fields]);
    expect(decoded.details).toEqual({ serviceId: 'x', requestId: 'r1' });
  });

  test('Compose diagnostics keep their line and column', () => {
    const diagnostics = [{ path: 'services.web', code: 'compose', message: 'no', line: 3, column: 5 }];
    const problem = toProblem(new SwarmError('invalid_argument', 'no', { details: { diagnostics } }), {
      requestId: 'r',
    });
    expect(problem.errors).toEqual(diagnostics);
    expect(problem.details).toBeUndefined();
    expect(fromProblem(400, problem).details['diagnostics']).toEqual(diagnostics);
  });

  test.each([
    [502, 'unavailable'],
    [404, 'not_found'],
    [418, 'internal'],
  ] as const)('maps status %i without a problem document to %s', (status, code) => {
    expect(fromProblem(status, '<html>').code).toBe(code);
  });
});

describe('the client', () => {
  function recording(
    status: number,
    body: unknown,
  ): { requests: HttpRequest[]; client: ReturnType<typeof createClient> } {
    const requests: HttpRequest[] = [];
    const client = createClient(
      (request) => {
        requests.push(request);
        return Promise.resolve({ status, body: typeof body === 'string' ? body : JSON.stringify(body) });
      },
      { authorization: 'Bearer x' },
    );
    return { requests, client };
  }

  test('fills in path, query and body', async () => {
    const { requests, client } = recording(200, { items: [], rev: 3 });
    await client.call('listTasks', { query: { service: ['a', 'b'], upToDate: true, limit: 5 } });
    expect(requests[0]).toMatchObject({
      method: 'GET',
      path: `${API_PREFIX}/tasks?service=a&service=b&upToDate=true&limit=5`,
      headers: { authorization: 'Bearer x' },
    });
    const removal = recording(200, { rev: 4 });
    await removal.client.call('removeService', { params: { service: 'a/b c' } });
    expect(removal.requests[0]?.path).toBe(`${API_PREFIX}/services/a%2Fb%20c`);
  });

  test('rejects an empty path parameter without sending a request', async () => {
    const { requests, client } = recording(200, {});
    await expect(client.call('getService', { params: { service: '' } })).rejects.toThrow(
      /service is required/,
    );
    expect(requests).toEqual([]);
  });

  test('accepts extra fields from a newer manager, and rejects a malformed response', async () => {
    const newer = recording(200, { rev: 4, item: undefined, extra: 1 });
    expect(await newer.client.call('removeService', { params: { service: 'a' } })).toMatchObject({ rev: 4 });
    const me = {
      principal: 'user:a',
      name: 'a',
      role: 'admin',
      via: 'session',
      permissions: [],
      addedLater: true,
    };
    expect(await recording(200, me).client.call('getMe')).toMatchObject({ name: 'a' });
    const broken: unknown = await recording(200, { nothing: 1 })
      .client.call('getMe')
      .catch((error: unknown) => error);
    expect(isSwarmError(broken, 'data_loss')).toBe(true);
  });

  test('validates the first items of a long list, and returns all of them', async () => {
    const tokens = Array.from({ length: 5000 }, (_, index) => ({
      id: String(index),
      version: 1,
      createdAtMs: 1,
      updatedAtMs: 1,
      name: `token-${String(index)}`,
      ownerId: 'u',
      ownerName: 'ada',
      role: 'viewer',
      expiresAtMs: 2,
    }));
    const { items } = await recording(200, { rev: 1, items: tokens }).client.call('listTokens');
    expect(items).toEqual(tokens);
    const failure: unknown = await recording(200, {
      rev: 1,
      items: tokens.toSpliced(99, 1, { id: 'x' } as never),
    })
      .client.call('listTokens')
      .catch((error: unknown) => error);
    expect(isSwarmError(failure, 'data_loss')).toBe(true);
  });

  test('returns undefined for 204 No Content', async () => {
    await expect(recording(204, '').client.call('signOut')).resolves.toBeUndefined();
  });
});
