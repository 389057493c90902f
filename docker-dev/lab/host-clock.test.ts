import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from 'vitest';

import { HostClock } from './host-clock.ts';

const folder = mkdtempSync(join(tmpdir(), 'host-clock-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('fails without libfaketime, and names the package', () => {
  const clock = new HostClock(folder, join(folder, 'missing.so'));
  expect(() => clock.enable()).toThrow('apt-get install faketime');
  expect(() => clock.set('+1d')).toThrow('apt-get install faketime');
});

test('the setpriv wrapper passes on the arguments of Git sync', () => {
  const library = join(folder, 'library.so');
  writeFileSync(library, '');
  new HostClock(folder, library).enable();
  const args = ['--pdeathsig', 'KILL', '--', 'prlimit', '--core=0', '--', 'echo', 'a b'];
  expect(execFileSync(join(folder, 'bin', 'setpriv'), args, { encoding: 'utf8' })).toBe('a b\n');
});
