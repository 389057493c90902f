import { expect, test } from 'vitest';

import { decide, applyStep } from './scale-decision.ts';

const web = (replicas: number) => ({ name: 'web', replicas, version: 7 });
const send = { act: 'send', name: 'web', version: 7 };

test.each([
  { what: 'one more', before: 4, target: 5, decision: send },
  { what: 'up by 50%', before: 4, target: 6, decision: send },
  { what: 'up by over 50%', before: 4, target: 7, decision: { act: 'confirm' } },
  { what: 'down by 50%', before: 4, target: 2, decision: send },
  { what: 'down by over 50%', before: 4, target: 1, decision: { act: 'confirm' } },
  { what: 'to zero', before: 1, target: 0, decision: { act: 'confirm' } },
  { what: 'doubled', before: 1, target: 2, decision: { act: 'confirm' } },
  { what: 'from zero', before: 0, target: 1, decision: { act: 'confirm' } },
  { what: 'unchanged', before: 4, target: 4, decision: { act: 'nothing' } },
])('decides on scaling from $before to $wanted ($what)', ({ before, target, decision }) => {
  expect(decide({ before, target }, web(before), false)).toEqual(decision);
});

test('sends a large change after confirmation', () => {
  expect(decide({ before: 4, target: 0 }, web(4), true)).toEqual(send);
});

test.each([false, true])('does not overwrite a concurrent scale (confirmed: %s)', (isConfirmed) => {
  expect(decide({ before: 4, target: 5 }, web(9), isConfirmed)).toEqual({ act: 'reject' });
  expect(decide({ before: 4, target: 5 }, web(5), isConfirmed)).toEqual({ act: 'nothing' });
  expect(decide({ before: 4, target: 5 }, undefined, isConfirmed)).toEqual({ act: 'nothing' });
});

test("clamps steps to zero and the API's limit", () => {
  expect(applyStep({ before: 1, target: 0 }, -1)).toEqual({ before: 1, target: 0 });
  expect(applyStep({ before: 1, target: 100_000 }, 1)).toEqual({ before: 1, target: 100_000 });
  expect(applyStep({ before: 1, target: 2 }, 1)).toEqual({ before: 1, target: 3 });
});
