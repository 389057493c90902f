import { spawnSync } from 'node:child_process';

import { describe, expect, test } from 'vitest';

import { checkVersion, debianVersion, packageVersion } from './version.ts';

const NOON = Date.UTC(2026, 11, 20, 12) / 1000;
const commit = { time: NOON, id: '5150bf4cafe', isChanged: false };

describe('package version', () => {
  test("includes the commit's time and hash", () => {
    expect(packageVersion('0.1.0', commit)).toBe('0.1.0+20261220120000.5150bf4');
  });

  test('sorts in commit order according to dpkg', () => {
    const versions = [
      '1.0.0-rc.1',
      '1.0.0',
      packageVersion('1.0.0', { ...commit, id: 'ffffffffff' }),
      packageVersion('1.0.0', { ...commit, id: 'ffffffffff', isChanged: true }),
      packageVersion('1.0.0', { ...commit, time: NOON + 1, id: '0000000000' }),
      packageVersion('1.0.0', { ...commit, time: NOON + 86_400 * 30, id: '0000000000' }),
      '1.0.1',
    ].map(debianVersion);
    const isOlder = (a = '', b = ''): boolean =>
      spawnSync('dpkg', ['--compare-versions', a, 'lt', b]).status === 0;
    expect(versions.slice(1).filter((version, index) => !isOlder(versions[index], version))).toEqual([]);
  });

  test('can be overridden with a version that is valid for npm and file names', () => {
    expect(checkVersion('1.2.3-rc.1+build.5')).toBe('1.2.3-rc.1+build.5');
    for (const wrong of ['1.2', 'v1.2.3', '1.2.3 4', '../1.2.3', '']) {
      expect(() => checkVersion(wrong)).toThrow('must be like 1.2.3');
    }
  });
});
