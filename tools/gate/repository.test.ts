import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { changedSince } from './repository.ts';

test('changes include commits, edits, both names of a rename, and untracked files', () => {
  const root = mkdtempSync(join(tmpdir(), 'skep-changed-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.com', ...args], {
      cwd: root,
      stdio: 'pipe',
    });
  git('init');
  for (const name of ['same', 'edited', 'old name']) {
    writeFileSync(join(root, name), name);
  }
  git('add', '.');
  git('commit', '-m', 'first');
  git('mv', 'old name', 'nëw name');
  git('commit', '-m', 'second');
  writeFileSync(join(root, 'edited'), '');
  writeFileSync(join(root, 'untracked'), '');
  expect(changedSince('HEAD', root).toSorted()).toEqual(['edited', 'untracked']);
  expect(changedSince('HEAD~', root).toSorted()).toEqual(['edited', 'nëw name', 'old name', 'untracked']);
  expect(() => changedSince('nowhere', root)).toThrow('"nowhere" is not a commit');
});
