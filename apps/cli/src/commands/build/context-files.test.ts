import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { expect, onTestFinished, test } from 'vitest';

import { openContext } from './context.ts';

async function uploaded(files: Readonly<Record<string, string>>, dockerfile?: string): Promise<string[]> {
  const directory = mkdtempSync(join(tmpdir(), 'skep-context-files-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), text);
  }
  const file = dockerfile && join(directory, dockerfile);
  const { archive } = await openContext(directory, file, Readable.from([]), { isFiltered: true });
  const listing = execFileSync('tar', ['--list'], { input: await buffer(archive!), encoding: 'utf8' });
  return listing.replaceAll('./', '').split('\n').filter(Boolean).sort();
}

test('uploads no ignored file, except for the Dockerfile and the ignore file', async () => {
  const files = {
    '.dockerignore': '*\n!src/keep\n!-v',
    Dockerfile: '',
    '.env': '',
    '-v': '',
    'src/keep': '',
    'src/other': '',
  };
  expect(await uploaded(files)).toEqual(['-v', '.dockerignore', 'Dockerfile', 'src/', 'src/keep']);
});

test("the Dockerfile's own ignore file replaces that of the context", async () => {
  const files = {
    '.dockerignore': 'a',
    'ci/web': '',
    'ci/web.dockerignore': 'b\nci',
    'ci/other': '',
    a: '',
    b: '',
  };
  expect(await uploaded(files, 'ci/web')).toEqual([
    '.dockerignore',
    'a',
    'ci/',
    'ci/web',
    'ci/web.dockerignore',
  ]);
});
