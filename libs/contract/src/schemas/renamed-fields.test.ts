import { describe, expect, test } from 'vitest';
import { z } from 'zod';

import { SwarmError } from '@skep/kernel';

import { ENDPOINTS, createClient, toOpenApi, toProblem, type HttpRequest } from '../index.ts';
import {
  renamedFrom,
  toRequestPath,
  toStandardRequest,
  withBothNames,
  withReleasedNames,
  withStandardNames,
} from './renamed-fields.ts';

const Limit = z.object({ max: renamedFrom('most', z.int()), labels: z.record(z.string(), z.string()) });
const Sample = z.object({
  limit: renamedFrom('bound', Limit.optional()),
  items: z.array(z.union([z.object({ size: renamedFrom('bulk', z.int()).nullable() }), z.string()])),
});
// The keys of labels are the user's text, even if they look like field names.
const labels = { most: 'a', max: 'b' };
const standard = { limit: { max: 1, labels }, items: [{ size: null }, 'text'] };
const released = { bound: { most: 1, labels }, items: [{ bulk: null }, 'text'] };
const both = { ...standard, ...released, items: [{ size: null, bulk: null }, 'text'] };

test.each(Object.entries({ standard, released, both }))(
  'translates a value with %s names',
  (_name, value) => {
    expect(withStandardNames(Sample, value)).toStrictEqual(standard);
    expect(withReleasedNames(Sample, value)).toStrictEqual(released);
    expect(withBothNames(Sample, value)).toStrictEqual(both);
  },
);

test.each([undefined, null, 7, 'text', [[1]], { limit: 'text', other: { most: 1 } }])(
  'leaves %j for validation to reject',
  (value) => {
    expect(withStandardNames(Sample, value)).toStrictEqual(value);
    expect(toStandardRequest(Sample, value, () => undefined)).toStrictEqual(value);
  },
);

describe('a request with both names of a field', () => {
  const stored = { limit: { max: 1 } };
  const resolve = (body: unknown): unknown => toStandardRequest(Sample, body, () => stored);

  test.each([
    [{ limit: { max: 2 }, bound: { most: 2 } }, 2],
    [{ limit: { max: 2 }, bound: { most: 1 } }, 2],
    [{ limit: { max: 1 }, bound: { most: 3 } }, 3],
    [{ limit: { max: 1, most: 4 } }, 4],
  ])('uses the edited one: %j', (body, max) => {
    expect(resolve(body)).toStrictEqual({ limit: { max } });
  });

  test('is rejected if both were edited', () => {
    expect(() => resolve({ limit: { max: 2 }, bound: { most: 3 } })).toThrow(
      'limit: conflicts with its alias "bound"; remove one of the two fields',
    );
  });
});

test.each([
  [standard, 'limit.max'],
  [released, 'bound.most'],
  [{ bound: {} }, 'bound.most'],
  [{}, 'limit.max'],
])('names a field in an error as the request %j does', (body, path) => {
  expect(toRequestPath(Sample, body, 'limit.max')).toBe(path);
});

test('the OpenAPI document has no released name, but allows them in responses', () => {
  const text = JSON.stringify(toOpenApi());
  for (const name of ['place', 'form', 'least', 'everyMs', 'deployerRights', 'use', 'lookAtStackGit']) {
    expect(text).not.toContain(`"${name}"`);
  }
  expect(toOpenApi()).not.toHaveProperty('components.schemas.Raft.additionalProperties');
  expect(toOpenApi()).toHaveProperty('components.schemas.Health.additionalProperties', false);
});

describe('the client, with a manager that knows only the released names', () => {
  const view = { name: 'ops', least: 'error', language: 'en', setAtMs: 1, waiting: 0 };
  const place = { type: 'webhook', form: 'slack' } as const;
  const params = { channel: 'ops' };

  function connect() {
    const bodies: unknown[] = [];
    const client = createClient(({ body = '' }: HttpRequest) => {
      bodies.push(JSON.parse(body));
      const fields = [{ path: 'destination', code: 'unknown_key', message: 'unknown key' }];
      const problem = toProblem(new SwarmError('invalid_argument', 'no', { fields }), { requestId: 'r' });
      const item = { ...view, place: { ...place, host: 'chat' } };
      return Promise.resolve(
        /destination|nonsense/.test(body)
          ? { status: 400, body: JSON.stringify(problem) }
          : { status: 200, body: JSON.stringify({ rev: 1, item }) },
      );
    });
    return { bodies, client };
  }

  test('repeats a rejected request with them, and returns both names', async () => {
    const { bodies, client } = connect();
    const body = {
      destination: { type: 'webhook', format: 'slack' },
      minSeverity: 'error',
      language: 'en',
    } as const;
    const { item } = await client.call('putNotificationChannel', { params, body });
    expect(bodies).toEqual([body, { place, least: 'error', language: 'en' }]);
    expect([item.minSeverity, item.least]).toEqual(['error', 'error']);
    expect([item.destination, item.place]).toEqual([
      { ...body.destination, host: 'chat' },
      { ...place, host: 'chat' },
    ]);
  });

  test('does not repeat a request that has no renamed field', async () => {
    const { bodies, client } = connect();
    await expect(client.call('patchCluster', { body: { nonsense: 1 } })).rejects.toThrow('no');
    expect(bodies).toHaveLength(1);
  });
});

test('the released path of an operation differs from the operation only in its path', () => {
  const { aliasOf, ...alias } = ENDPOINTS.lookAtStackGit;
  expect(aliasOf).toBe('syncStackGit');
  expect(alias).toEqual({ ...ENDPOINTS.syncStackGit, path: '/stacks/:stack/git/look' });
});
