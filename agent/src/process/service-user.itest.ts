import { copyFileSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { run } from '@skep/io/process';

test('daemons that create the same users at once agree on their IDs', async () => {
  const etc = mkdtempSync(join(tmpdir(), 'skep-etc-'));
  onTestFinished(() => rmSync(etc, { recursive: true }));
  for (const file of ['passwd', 'group', 'login.defs']) {
    copyFileSync(join('/etc', file), join(etc, file));
  }
  writeFileSync(join(etc, 'shadow'), '');
  const prefix = `race${process.pid}-`;
  // A daemon that starts late finds the first users, and so catches up with the others.
  const script = `
    const { ensureServiceUser } = await import(${JSON.stringify(join(import.meta.dirname, 'service-user.ts'))});
    for (let index = 0; index < 20; index += 1) {
      const { name, uid, gid } = ensureServiceUser('${prefix}' + index, 'for a test');
      console.log([name, 'x', uid, gid].join(':'));
    }`;
  const withEtc = ['--mount', 'sh', '-c', 'mount --bind "$0" /etc && exec "$@"', etc];
  const results = await Promise.all(
    [1, 2, 3].map(() => run('unshare', [...withEtc, process.execPath, '--input-type=module', '-e', script])),
  );

  const stored = readFileSync(join(etc, 'passwd'), 'utf8').match(/^race[\d-]+:x:\d+:\d+/gm);
  for (const { stdout, stderr } of results) {
    expect(stdout.toString().trim().split('\n'), stderr).toEqual(stored);
  }
  expect(stored).toHaveLength(20);
  expect(readdirSync('/run').filter((name) => name.includes(prefix))).toEqual([]);
});
