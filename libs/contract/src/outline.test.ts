import { expect, test } from 'vitest';
import { z } from 'zod';

import { ENDPOINTS, type Operation } from './endpoints.ts';
import { outlineOf, shapeOf } from './outline.ts';
import { MISMATCH, readShape } from './shape.ts';

const Item = z.strictObject({
  name: z.string(),
  count: z.int().optional(),
  ratio: z.number().nullable(),
  mode: z.union([z.object({ type: z.literal('a'), isOn: z.boolean() }), z.enum(['b', 'c'])]),
  labels: z.record(z.string(), z.array(z.string())),
  any: z.unknown().optional(),
});
const ITEM = { labels: { a: ['b'] }, mode: { other: 1, isOn: true, type: 'a' }, ratio: 0.5, name: 'web' };
const VALUES = [undefined, null, 1, 0.5, 'b', 'x', true, [], ['a'], {}, { a: [1] }, { type: 'a' }];

test('a shape accepts the same values as its schema, and returns the same JSON', () => {
  const changed = [...Object.keys(Item.shape), 'other'].flatMap((key) =>
    VALUES.map((value): unknown => JSON.parse(JSON.stringify({ ...ITEM, [key]: value }))),
  );
  for (const value of [ITEM, ...VALUES, ...changed]) {
    const read = readShape(shapeOf(Item), value);
    expect(read === MISMATCH ? undefined : JSON.stringify(read)).toBe(
      JSON.stringify(Item.safeParse(value).data),
    );
  }
});

test('a schema that changes its input has no shape', () => {
  for (const schema of [z.string().default(''), z.string().trim(), z.string().transform(Number)]) {
    expect(() => shapeOf(schema)).toThrow('response schema');
  }
});

test('every operation has an outline that is plain JSON', () => {
  for (const operation of Object.keys(ENDPOINTS) as Operation[]) {
    expect(JSON.parse(JSON.stringify(outlineOf(operation)))).toEqual(outlineOf(operation));
  }
});
