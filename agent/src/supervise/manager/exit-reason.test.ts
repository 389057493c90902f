import { expect, test } from 'vitest';

import { findExitReason } from './exit-reason.ts';

const UNCAUGHT = `node:fs:441
    return binding.open(path);
                   ^

Error: EACCES: permission denied, open '/run/manager/program/apps/manager/dist/manager.mjs'
    at async open (node:internal/fs/promises:640:25) {
  errno: -13,
  code: 'EACCES'
}

Node.js v24.21.0
`;

test.each([
  [UNCAUGHT, /^Error: EACCES: permission denied, open/],
  [
    '{"level":30,"msg":"begins"}\n{"level":60,"msg":"cannot listen","err":"EADDRINUSE"}\n',
    /^cannot listen: EADDRINUSE$/,
  ],
  ['setpriv: failed to execute /x/node: Permission denied\n', /^setpriv: failed to execute/],
  [
    '{"level":60,"msg":"manager not started","reason":"port 2377 is taken"}',
    /^manager not started: port 2377 is taken$/,
  ],
  ['', /^no log output$/],
])('extracts the exit reason from a log', (log, expected) => {
  expect(findExitReason(log)).toMatch(expected);
});
