import { expect, test } from 'vitest';

import { neededFiles } from './needed-files.ts';
import { POSTGRES } from './programs.ts';

const NEEDED = [
  ...['bin/initdb', 'bin/postgres'],
  ...['lib/dict_snowball.so', 'lib/libcrypto.so.3', 'lib/libpq.so.5', 'lib/plpgsql.so'],
  ...['share/extension/plpgsql.control', 'share/postgres.bki', 'share/timezonesets/Default'],
];
const UNUSED = ['bin/pg_ctl', 'lib/libpq.so.5.18', 'lib/postgres_fdw.so', 'share/extension/hstore.control'];
const LINKS: Readonly<Record<string, readonly string[]>> = {
  'bin/initdb': ['libpq.so.5', 'libc.so.6', 'ld-linux-aarch64.so.1'],
  'lib/libpq.so.5': ['libcrypto.so.3'],
};
const librariesOf = (path: string): readonly string[] => LINKS[path] ?? [];

test('keeps only the programs, their data and the libraries that they load', () => {
  expect(neededFiles(POSTGRES, [...UNUSED, ...NEEDED], librariesOf)).toEqual(NEEDED);
});

test('rejects packages that would load a library of the host', () => {
  const paths = NEEDED.filter((path) => path !== 'lib/libcrypto.so.3');
  expect(() => neededFiles(POSTGRES, paths, librariesOf)).toThrow('needs lib/libcrypto.so.3');
});
