import { expect, test } from 'vitest';

import { parseModeChange } from './file-mode.ts';

test.each([
  ['4750', '644', false, '4750'],
  ['+x', '640', false, '751'],
  ['u=rwX,go=rX', '600', false, '644'],
  ['u=rwX,go=rX', '700', false, '755'],
  ['a+X', '600', true, '711'],
  ['g=u,o=', '745', false, '770'],
  ['u+s-w,+t', '755', true, '5555'],
])('%s of %s (directory: %s) is %s', (text, mode, isDirectory, result) => {
  expect(parseModeChange(text)(Number.parseInt(mode, 8), isDirectory).toString(8)).toBe(result);
});

test.each(['888', '17777', 'x', 'u+q', 'u+x,'])('%s is rejected', (text) => {
  expect(() => parseModeChange(text)).toThrow('invalid chmod parameter');
});
