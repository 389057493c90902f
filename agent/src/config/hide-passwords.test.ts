import { execFileSync } from 'node:child_process';

import { expect, test } from 'vitest';

test('removes passwords from the command line that other users can read', () => {
  const script = `
    (await import(process.env.MODULE)).hidePasswordsInCommandLine();
    console.log((await import('node:fs')).readFileSync('/proc/self/cmdline', 'utf8'));`;
  const flags = [
    ...['--database-url', 'postgres://me:MARKER@db/skep?sslpassword=MARKER'],
    '--https-proxy=http://me:MARKER@proxy:3128',
  ];
  const shown = execFileSync(
    process.execPath,
    ['--import', 'tsx', '--input-type=module', '--eval', script, '--', ...flags],
    { encoding: 'utf8', env: { MODULE: new URL('hide-passwords.ts', import.meta.url).href } },
  );
  expect(shown).toContain('--database-url postgres://db/skep');
  expect(shown).not.toContain('MARKER');
}, 30_000);
