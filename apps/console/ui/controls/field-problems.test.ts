import { expect, test } from 'vitest';

import type { Problem } from '../../api/http.ts';
import { placeProblem } from './field-problems.ts';

const withUnit = (path: string, digits: string) =>
  path.endsWith('Ms') && digits === '604800000' ? '7d' : digits;

const FIELDS = [
  { id: 'Name', path: '', value: ' Shop! ' },
  { id: 'Branch', path: 'ref', value: 'mian' },
  { id: 'Pools', path: '', value: '10.0.0.0/8, 11.0.0.0/99' },
  { id: 'Period', path: 'periodMs', value: '9d' },
  { id: 'Passphrase', path: 'passphrase', value: '' },
  { id: 'Skip lost data', path: 'allowMissing', value: 'false' },
  { id: 'Backup', path: 'backup --from', value: 'daily-1' },
].map((field) => ({ ...field, label: field.id }));
const BODY = { spec: { name: 'Shop!' }, pools: ['10.0.0.0/8', '11.0.0.0/99'] };

function place(problem: Partial<Problem>) {
  const { byField, rest } = placeProblem(
    { title: '', status: 400, code: 'invalid_argument', ...problem },
    BODY,
    FIELDS,
    withUnit,
  );
  return { ...Object.fromEntries(byField), rest: rest?.map(({ path }) => path) };
}
const at = (path: string, message = 'is invalid') => ({ path, code: 'invalid', message });

test.each<[Partial<Problem>, object]>([
  [
    { code: 'not_found', detail: 'did you mean main?', errors: [at('ref')] },
    { Branch: 'did you mean main?' },
  ],
  [{ detail: 'spec.name: is invalid', errors: [at('spec.name')] }, { Name: 'is invalid' }],
  [{ instance: '/api/v1/stacks/Shop%21', errors: [at('params.stack')] }, { Name: 'is invalid' }],
  [{ errors: [at('pools[1]'), at('other')] }, { Pools: 'is invalid', rest: ['other'] }],
  [{ errors: [at('logs.periodMs', 'must be <=604800000')] }, { Period: 'must be <=7d' }],
  [{ detail: 'passphrase: incorrect' }, { Passphrase: 'incorrect' }],
  [{ code: 'name_conflict', detail: 'name Shop! is taken' }, { Name: 'name Shop! is taken' }],
  [
    { detail: 'select another with --from, or use --allow-missing or --other' },
    { Backup: 'select another with “Backup”, or use “Skip lost data” or --other' },
  ],
  [{ detail: 'mian is not in daily-1' }, { rest: [] }],
  [{ code: 'unavailable', detail: 'cannot read mian' }, { rest: [] }],
])('places %j', (problem, expected) => {
  expect(place(problem)).toEqual(expected);
});
