import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import { mergeList } from '../changes/merge-list.ts';
import { rebaseForm } from './rebase-form.ts';
import { EMPTY_FORM, type ServiceForm } from './service-form.ts';
import { variableRowOf } from './variable-rows.ts';

const rows = (...entries: string[]) => entries.map((entry) => variableRowOf(entry));
const port = (target: string, published: string) =>
  ({ target, published, protocol: 'tcp', mode: 'ingress' }) as const;
const form = (part: Partial<ServiceForm>): ServiceForm => ({ ...EMPTY_FORM, image: 'web:1', ...part });

describe('concurrent edits of a service', () => {
  test.each<[string, Partial<ServiceForm>, Partial<ServiceForm>, Partial<ServiceForm>, Partial<ServiceForm>]>(
    [
      [
        'variables',
        { env: rows('A=1') },
        { env: rows('A=1', 'THEIRS=1') },
        { env: rows('A=2') },
        { env: rows('A=2', 'THEIRS=1') },
      ],
      [
        'a variable they removed',
        { env: rows('A=1', 'B=1') },
        { env: rows('A=1') },
        { env: rows('A=2', 'B=1') },
        { env: rows('A=2') },
      ],
      ['labels', { labels: '' }, { labels: 'a=1' }, { labels: 'b=1' }, { labels: 'b=1\na=1' }],
      [
        'constraints of one key',
        { constraints: 'node.labels.a!=1' },
        { constraints: 'node.labels.a!=1\nnode.labels.a!=2' },
        { constraints: 'node.labels.a!=1\nnode.labels.a!=3' },
        { constraints: 'node.labels.a!=1\nnode.labels.a!=3\nnode.labels.a!=2' },
      ],
      [
        'ports',
        { ports: [] },
        { ports: [port('80', '8080')] },
        { ports: [port('443', '8443')] },
        { ports: [port('443', '8443'), port('80', '8080')] },
      ],
      [
        'networks',
        { networks: [{ name: 'a' }] },
        { networks: [{ name: 'a' }, { name: 'b' }] },
        { networks: [] },
        { networks: [{ name: 'b' }] },
      ],
    ],
  )('merges %s', (_name, base, theirs, mine, expected) => {
    const { value, conflicts } = rebaseForm(form(base), form(theirs), form(mine));
    expect(value).toEqual(form(expected));
    expect(conflicts).toEqual([]);
  });

  test('reports a conflict on one variable, and keeps my other variables in their resolution', () => {
    const { value, conflicts } = rebaseForm(
      form({ env: rows('A=1') }),
      form({ env: rows('A=theirs', 'T=1') }),
      form({ env: rows('A=mine', 'M=1') }),
    );
    expect(value.env).toEqual(rows('A=mine', 'M=1', 'T=1'));
    expect(conflicts).toMatchObject([{ field: 'env', theirs: rows('A=theirs', 'M=1', 'T=1') }]);
  });
});

test('never loses an entry that only one side added or changed', () => {
  const side = fc.dictionary(fc.constantFrom('a', 'b', 'c', 'd'), fc.nat(2), { maxKeys: 4 });
  const lines = (record: Record<string, number>) =>
    Object.entries(record).map(([key, value]) => `${key}=${String(value)}`);
  fc.assert(
    fc.property(side, side, side, (base, theirs, mine) => {
      const { value } = mergeList(lines(base), lines(theirs), lines(mine), (line) => line.charAt(0));
      for (const key of ['a', 'b', 'c', 'd']) {
        const expected = mine[key] === base[key] ? theirs[key] : mine[key];
        const found = value.filter((line) => line.startsWith(key));
        expect(found).toEqual(expected === undefined ? [] : [`${key}=${String(expected)}`]);
      }
    }),
  );
});
