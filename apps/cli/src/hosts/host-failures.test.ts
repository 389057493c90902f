import { expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import { summarizeFailures } from './host-failures.ts';

const failure = { name: 'ssh://h1', error: new SwarmError('unavailable', 'no route') };

test('summarizes failures in one error with the code of the first', () => {
  expect(summarizeFailures([], 2, 'added')).toBeUndefined();
  expect(summarizeFailures([failure], 1, 'added')).toMatchObject({
    code: 'unavailable',
    message: 'ssh://h1: no route',
  });
  expect(summarizeFailures([failure], 3, 'added')).toMatchObject({
    code: 'unavailable',
    message: '1 of 3 hosts could not be added: ssh://h1',
  });
});
