import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { installationsIn } from './installations.ts';

test('lists complete installations of supported versions, newest first', () => {
  const root = mkdtempSync(join(tmpdir(), 'skep-installations-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const name of ['13', '14', '17', '18', '19.partial']) {
    mkdirSync(join(root, name, 'bin'), { recursive: true });
    for (const program of name === '17' ? ['psql'] : ['postgres', 'initdb']) {
      writeFileSync(join(root, name, 'bin', program), '');
    }
  }
  expect(installationsIn(root).map(({ major }) => major)).toEqual([18, 14]);
  expect(installationsIn(join(root, 'absent'))).toEqual([]);
});
