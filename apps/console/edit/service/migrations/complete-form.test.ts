import { expect, test } from 'vitest';

import { toSpec } from '../form-to-spec.ts';
import { EMPTY_FORM, type ServiceForm } from '../service-form.ts';
import { presetOf } from '../update-presets.ts';
import { envOfRows } from '../variable-rows.ts';
import { completeForm } from './complete-form.ts';

test('a draft without routes can be resumed', () => {
  const { routes: _routes, ...draft } = { ...EMPTY_FORM, image: 'nginx' };
  expect(toSpec(completeForm(draft as ServiceForm)).errors).toEqual([]);
});

test('a draft keeps the networks that it lists by name', () => {
  expect(completeForm({ ...EMPTY_FORM, networks: ['back'] }).networks).toEqual([{ name: 'back' }]);
});

test('a draft keeps the update policy that it names', () => {
  const form = completeForm({ image: 'web', update: 'careful' } as unknown as ServiceForm);
  expect(presetOf(form)).toBe('careful');
  expect(toSpec(form).spec.update).toMatchObject({ order: 'start-first', failureAction: 'rollback' });
});

test('a draft keeps the variables that it has as text', () => {
  const { env } = completeForm({ ...EMPTY_FORM, env: '# comment\nexport A=1\nB="two words"' });
  expect(envOfRows(env)).toEqual(['A=1', 'B=two words']);
});
