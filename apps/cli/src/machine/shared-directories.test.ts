import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { sharedDirectories } from './shared-directories.ts';

describe('shared folders', () => {
  const home = mkdtempSync(join(tmpdir(), 'skep-home-'));
  beforeAll(() => {
    mkdirSync(join(home, 'data'));
    writeFileSync(join(home, 'file'), '');
  });
  afterAll(() => {
    rmSync(home, { recursive: true });
  });

  test('default to the home directory', () => {
    expect(sharedDirectories(undefined, home)).toEqual([{ path: home, isReadOnly: false }]);
    expect(sharedDirectories(['none'], home)).toEqual([]);
    expect(sharedDirectories([`${home}/data/:ro`, home], home)).toEqual([
      { path: join(home, 'data'), isReadOnly: true },
      { path: home, isReadOnly: false },
    ]);
  });

  test.each(['/', '/usr', '/var/lib', '/proc/self', '/tmp'])('cannot be the system directory %s', (path) => {
    expect(() => sharedDirectories([path], home)).toThrow('is a system directory');
  });

  test('must be existing directories', () => {
    expect(() => sharedDirectories([join(home, 'none')], home)).toThrow('directory not found');
    expect(() => sharedDirectories([join(home, 'file')], home)).toThrow('directory not found');
  });
});
