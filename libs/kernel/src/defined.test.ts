import { expect, test } from 'vitest';

import { defined } from './defined.ts';

interface Sample {
  readonly name: string;
  readonly size?: number;
  readonly parts?: readonly (string | undefined)[];
}

test('removes undefined properties and keeps other falsy values', () => {
  const sample = defined<Sample>({ name: '', size: undefined, parts: [undefined] });
  expect(Object.keys(sample)).toEqual(['name', 'parts']);
  expect(sample).toStrictEqual({ name: '', parts: [undefined] });
  expect(defined<Record<string, unknown>>({ none: null, no: false, zero: 0 })).toStrictEqual({
    none: null,
    no: false,
    zero: 0,
  });
});
