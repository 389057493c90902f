import { describe, expect, test } from 'vitest';
import { z } from 'zod';

import { createClient } from './client.ts';
import { isNewerValue } from './newer-values.ts';
import { fromProblem } from './schemas/problem.ts';

const Color = z.enum(['red']);
const Member = z.strictObject({ type: z.literal('a'), size: z.int() });
const Tagged = z.discriminatedUnion('type', [Member]);

function isAccepted(schema: z.ZodType, value: unknown): boolean | undefined {
  return schema.safeParse(value, { reportInput: true }).error?.issues.every(isNewerValue);
}

test.each<[string, z.ZodType, unknown]>([
  ['a new key', Member, { type: 'a', size: 1, more: 1 }],
  ['a new enum value', z.array(Color), ['red', 'blue']],
  ['a new union member', Tagged, { type: 'b' }],
  ['a new value in a plain union', z.union([Color, z.array(Color)]), ['blue']],
  ['a new record key', z.partialRecord(Color, z.int()), { blue: 1 }],
  ['a larger number', z.int(), 2 ** 60],
  ['a name with other characters', z.string().regex(/^[a-z]+$/), 'a__b'],
])('accepts %s', (_name, schema, value) => {
  expect(isAccepted(schema, value)).toBe(true);
});

test.each<[string, z.ZodType, unknown]>([
  ['a missing field', Tagged, { type: 'a' }],
  ['a missing enum', z.object({ color: Color }), {}],
  ['a number for an enum', Color, 1],
  ['a missing discriminator', Tagged, {}],
  ['a type that no union member has', z.union([Color, z.array(Color)]), true],
])('rejects %s', (_name, schema, value) => {
  expect(isAccepted(schema, value)).toBe(false);
});

describe('a response of a newer manager', () => {
  test('keeps its unknown role and permissions', async () => {
    const me = { principal: 'user:a', name: 'a', role: 'auditor', via: 'sso', permissions: ['quota.read'] };
    const client = createClient(() => Promise.resolve({ status: 200, body: JSON.stringify(me) }));
    expect(await client.call('getMe')).toEqual(me);
  });

  test('keeps the message and the fields of an unknown error code', () => {
    const field = { path: 'replicas', code: 'quota', message: 'at most 5' };
    const problem = { type: 'x', title: 'x', status: 429, requestId: 'r', detail: 'quota exceeded' };
    const error = fromProblem(429, { ...problem, code: 'over_quota', errors: [{ ...field, hint: 'x' }] });
    expect(error).toMatchObject({ code: 'resource_exhausted', message: 'quota exceeded', fields: [field] });
  });
});
