import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { installedBuild, readBuild, formatNodeVersion, writeBuild } from './manager-build.ts';
import { startScript } from './manager-launcher.ts';

test('derives the build from the program files, and ties its record to one process', () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-build-'));
  try {
    const program = join(folder, 'manager.mjs');
    writeFileSync(program, 'a');
    const first = installedBuild(program, '1.0.0');
    const record = { pid: 7, startTicks: '70' };
    writeBuild(join(folder, 'build'), first, record);
    expect(readBuild(join(folder, 'build'), record)).toEqual(first);
    expect(readBuild(join(folder, 'build'), { pid: 7, startTicks: '71' })).toBeUndefined();
    writeFileSync(join(folder, 'raft-thread.mjs'), 'b');
    expect(installedBuild(program, '1.0.0').digest).not.toBe(first.digest);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.each([
  [undefined, false, '2.0.0'],
  [undefined, true, '2.0.0 (manager: an older version)'],
  [{ version: '1.0.0', digest: 'x' }, true, '2.0.0 (manager: 1.0.0)'],
  [{ version: '2.0.0', digest: 'x' }, true, '2.0.0 (manager: an older build)'],
])('formats the node version for manager %j, outdated %j, as %s', (running, isOutdated, shown) => {
  expect(formatNodeVersion('2.0.0', { running, isOutdated })).toBe(shown);
});

test('quotes every argument in the start script', () => {
  expect(startScript(['/n', "--a=it's $HOME"], { LANG: 'C' })).toBe(
    `export LANG='C'\nexec '/n' '--a=it'\\''s $HOME'\n`,
  );
});
