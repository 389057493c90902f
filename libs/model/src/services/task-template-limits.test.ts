import { isSwarmError } from '@skep/kernel';
import { runWorstCases, testSize } from '@skep/kernel/testing';
import fc from 'fast-check';
import { expect, test } from 'vitest';

import { expandTemplate } from '../base/task-template.ts';
import { WORST_CASES, newContext } from '../testing/worst-cases.ts';

test('worst-case templates end within the limits of memory and CPU time', async () => {
  expect(await runWorstCases(new URL('../testing/worst-cases.ts', import.meta.url), WORST_CASES)).toEqual([]);
}, 600_000);

test('any template gives a bounded text or an error about the template', () => {
  const head = fc.constantFrom(
    ...'print printf join split slice pad index urlquery truncate json eq len and'.split(' '),
  );
  const value = fc.constantFrom(
    ...'$x $x .Node . "" "%9s%q" "😀" -1 1 999999 nil (slice_"😀"_1) ( | "'.split(' '),
  );
  const call = fc
    .tuple(head, fc.array(value, { maxLength: 3 }))
    .map((parts) => parts.flat().join(' ').replaceAll('_', ' '));
  const action = fc.oneof(
    call.map((text) => `{{${text}}}`),
    call.map((text) => `{{range 30}}{{$x = ${text}}}{{end}}{{$x}}`),
    call.map((text) => `{{range ${text}}}{{.}}{{else}}a{{end}}`),
  );
  fc.assert(
    fc.property(fc.array(action, { maxLength: 3 }), (actions) => {
      const context = newContext();
      const small = { ...context, Service: { ...context.Service, Labels: { a: 'b' } } };
      try {
        return expandTemplate(`{{$x := "ab"}}${actions.join('')}`, small, 'env').length < 1.1 * 1024 * 1024;
      } catch (error: unknown) {
        return isSwarmError(error, 'invalid_argument');
      }
    }),
    { numRuns: testSize({ gate: 500, soak: 50_000 }) },
  );
});
