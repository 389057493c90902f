import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

const source = (name: string): string => JSON.stringify(new URL(name, import.meta.url).href);

/** Runs a program that first executes `upgrade`, and then loads a chunk and a thread. Returns their versions. */
function runAfter(upgrade: string): string {
  const root = mkdtempSync(join(tmpdir(), 'skep-program-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const dist = join(root, 'a dist');
  mkdirSync(dist);
  const files = {
    'feature.mjs': "export { version } from './chunk.mjs';",
    'chunk.mjs': "export const version = 'old';",
    'thread.mjs': "import { parentPort } from 'node:worker_threads'; parentPort.postMessage('old');",
    'main.mjs': `
      import { once } from 'node:events';
      import fs from 'node:fs';
      import { Worker } from 'node:worker_threads';
      import { holdProgramFiles } from ${source('program-files.ts')};
      import { prepareWorkerModule } from ${source('worker-module.ts')};
      holdProgramFiles(import.meta.url);
      const dist = import.meta.dirname;
      ${upgrade};
      const { version } = await import('./feature.mjs');
      const inThread = () => once(new Worker(prepareWorkerModule('./threads/thread', import.meta.url)), 'message');
      console.log(version, ...(await inThread()), ...(await inThread()));`,
  };
  Object.entries(files).forEach(([name, text]) => writeFileSync(join(dist, name), text));
  return execFileSync(process.execPath, [join(dist, 'main.mjs')], { encoding: 'utf8' });
}

test.each([
  ['deleted its directory', 'fs.rmSync(dist, { recursive: true })'],
  [
    'replaced its files',
    `for (const name of fs.readdirSync(dist)) {
      fs.writeFileSync(dist + '/new', 'throw new Error("new version")');
      fs.renameSync(dist + '/new', dist + '/' + name);
    }`,
  ],
])('a process loads its own chunks and threads after an upgrade has %s', (_name, upgrade) => {
  expect(runAfter(upgrade)).toBe('old old old\n');
});
