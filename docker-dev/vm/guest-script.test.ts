import { execFileSync } from 'node:child_process';

import { expect, test } from 'vitest';

import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';

import { guestScript } from './guest-script.ts';

test.each(['plain', "it's", '$(id)', 'a b', '', '*', 'a\nb'])(
  'a shell reads the quoted argument %j unchanged',
  (word) => {
    expect(execFileSync('sh', ['-c', `printf %s ${shellQuoteIfNeeded(word)}`], { encoding: 'utf8' })).toBe(
      word,
    );
  },
);

test('generates a valid shell script that exits with the exit code of the tests', () => {
  const script = guestScript({ tests: ['agent/src/engine/cgroups.itest.ts'], testName: "it's (a|b)" });
  execFileSync('sh', ['-n'], { input: script });
  expect(script).toContain('  set -- agent/src/engine/cgroups.itest.ts\n');
  expect(script).toContain(` '--testNamePattern=it'\\''s (a|b)' "$@" 2>&1; echo $? > /run/code;`);
  expect(script.trimEnd().split('\n').at(-1)).toBe('end $code');
});
