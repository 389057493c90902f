import { expect, test } from 'vitest';

import { checkMachineName } from './record.ts';

test.each(['skep', 'work-2', 'a'])('accepts the machine name "%s"', (name) => {
  expect(() => {
    checkMachineName(name);
  }).not.toThrow();
});

test.each(['', 'Work', '-a', 'a-', 'a--b', 'a/b', '..', 'a b', '1st', 'x'.repeat(33), 'default'])(
  'rejects the machine name "%s"',
  (name) => {
    expect(() => {
      checkMachineName(name);
    }).toThrow(/name/);
  },
);
