import { expect, test } from 'vitest';
import { z } from 'zod';

import { findRejected } from './schema-diff.ts';

const a = z.strictObject({ t: z.literal('a') });
const b = z.strictObject({ t: z.literal('b') });
const extended = a.extend({ more: z.int() });

test.each<[string, z.ZodType, z.ZodType, string[]]>([
  ['a new enum value', z.array(z.enum(['x', 'y'])), z.array(z.enum(['x'])), ['[]: enum']],
  ['a removed enum value', z.enum(['x']), z.enum(['x', 'y']), []],
  ['an enum that became a string', z.string(), z.enum(['x', 'y']), [': enum']],
  ['a new union member', z.discriminatedUnion('t', [a, b]), z.discriminatedUnion('t', [a]), ['.t: const']],
  ['a value that became nullable', z.int().nullable(), z.int(), [': type']],
  ['a key that became optional', a.partial(), a, ['.t: required']],
  ['a new key', extended, a, []],
  ['a new key in a discriminated union', extended, z.discriminatedUnion('t', [a, b]), []],
  ['a new key in a nullable object', extended.nullable(), a.nullable(), []],
  ['a new key in a plain union', extended, z.union([a, b]), ['.more: unknown key']],
  ['a wider range', z.int().min(0).max(9), z.int().min(1).max(8), [': minimum', ': maximum']],
  ['another pattern', z.string().regex(/a+/), z.string().regex(/a/), [': pattern']],
  ['a loose object that became a record', z.looseObject({}), z.record(z.string(), z.unknown()), []],
  ['another record value', z.record(z.string(), z.int()), z.record(z.string(), z.string()), ['{}: type']],
])('response with %s', (_name, sender, receiver, expected) => {
  expect(findRejected(sender, receiver, { io: 'output' })).toEqual(expected);
});

test('zod reports a new key in a nullable object in the way that released clients ignore', () => {
  expect(a.nullable().safeParse({ t: 'a', more: 1 }).error?.issues).toMatchObject([
    { code: 'unrecognized_keys' },
  ]);
});

test('reports a request key that the manager does not accept', () => {
  expect(findRejected(extended, a, { io: 'input' })).toEqual(['.more: unknown key']);
});
