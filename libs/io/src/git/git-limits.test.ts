import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';

import { expect, onTestFinished, test } from 'vitest';

import { runChecked } from '../process.ts';
import { limitedGit, withDiskLimit } from './git-limits.ts';

test('the children of git inherit its limits', async () => {
  const args = limitedGit(['-c', 'alias.limits=!cat /proc/self/limits', 'limits'], 4096);
  expect(await runChecked('setpriv', args)).toMatch(/file size +4096 .*data size +1073741824 /s);
});

test('work is aborted when many small files exceed the limit together', async () => {
  const directory = await mkdtemp(`${tmpdir()}/skep-git-`);
  onTestFinished(() => rm(directory, { recursive: true }));
  const work = withDiskLimit(directory, 100_000, async (signal) => {
    const aborted = once(signal, 'abort');
    for (const name of ['a', 'b', 'c']) {
      await writeFile(`${directory}/${name}`, randomBytes(50_000));
    }
    await aborted;
    throw new Error('killed');
  });
  await expect(work).rejects.toMatchObject({ code: 'too_large' });
});
