import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

interface Compiled {
  readonly modules: unknown[];
  entryOf(path: string): { id: number };
}

const { compile } = (await import(new URL('compile.mjs', import.meta.url).href)) as {
  compile: (program: object, options: object) => Promise<Compiled>;
};
const { entryScript, writeArchive } = (await import(new URL('archive.mjs', import.meta.url).href)) as {
  entryScript: (archive: object, entry: number, exports: string[]) => string;
  writeArchive: (modules: unknown[]) => { build: string; text: string };
};

/** Bundles `main.ts` and `thread.ts`, runs the program in its directory, and returns the words that it prints. */
async function run(files: Readonly<Record<string, string>>, isMinified = false): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'skep-loader-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const all = { 'package.json': '{"type":"module"}', 'thread.ts': 'console.log("thread")', ...files };
  for (const [path, text] of Object.entries(all)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), text);
  }
  const compiled = await compile(
    { main: 'main.ts', threads: ['thread.ts'], isMinified },
    { platform: 'node', absWorkingDir: directory, logLevel: 'silent' },
  );
  const { build, text } = writeArchive(compiled.modules);
  const archive = { file: 'modules.mjs', build, threads: { thread: compiled.entryOf('thread.ts').id } };
  writeFileSync(join(directory, 'modules.mjs'), text);
  writeFileSync(join(directory, 'main.mjs'), entryScript(archive, compiled.entryOf('main.ts').id, []));
  const output = execFileSync(process.execPath, ['main.mjs'], { cwd: directory, encoding: 'utf8' });
  return output.trim().replaceAll('\n', ' ');
}

test.each([false, true])(
  'a module is evaluated on the first use of a name (minified: %s)',
  async (isMinified) => {
    const files = {
      'main.ts': `import './effect.ts'; import { Used, unused } from './index.ts'; import plain from './plain.cjs';
      console.log('main'); console.log(new Used().text, plain.text); export const later = () => unused;`,
      'effect.ts': 'console.log("effect"); export {};',
      'index.ts': 'export { Used } from "./used.ts"; export { unused } from "./unused.ts";',
      'used.ts': 'console.log("used"); export class Used { text = /é/.source.length; }',
      'unused.ts': 'console.log("unused"); export const unused = 1;',
      'plain.cjs': 'exports.text = "plain";',
    };
    expect(await run(files, isMinified)).toMatch(/^effect main used \d plain$/);
  },
);

test('an imported name keeps its meaning in every position', async () => {
  const main = `import { N, self, Base } from './names.ts';
    class Child extends Base {}
    console.log('abc'.slice(0, N), self(), self\`\`, JSON.stringify({ N }), new Child() instanceof Base);`;
  const names = 'export const N = 2; export function self() { return typeof this; } export class Base {}';
  expect(await run({ 'main.ts': main, 'names.ts': names })).toBe('ab undefined undefined {"N":2} true');
});

test('a module can export everything from another one', async () => {
  const files = {
    'main.ts': 'import { a, b } from "./all.ts"; console.log(a, b);',
    'all.ts': 'export * from "./a.ts"; export const b = "b";',
    'a.ts': 'export const a = "a";',
  };
  expect(await run(files)).toBe('a b');
});

const LATE = { 'late.ts': 'export const late = "late";' };
const LATE_IMPORTS = `import { rmSync, writeFileSync } from 'node:fs'; import { Worker } from 'node:worker_threads';
  import { late } from './late.ts';`;

test('modules and threads keep their version after an upgrade has replaced the files', async () => {
  const main = `${LATE_IMPORTS} rmSync('modules.mjs'); rmSync('main.mjs'); writeFileSync('modules.mjs', 'new');
    console.log(late); new Worker(import.meta.threadUrl('thread'));`;
  expect(await run({ ...LATE, 'main.ts': main })).toBe('late thread');
});

test('no code is loaded from a file that was overwritten in place', async () => {
  const main = `${LATE_IMPORTS} import { readFileSync } from 'node:fs';
    writeFileSync('modules.mjs', readFileSync('modules.mjs', 'utf8').replace(/\\w{12}(?=\\{"name")/g, 'anotherbuild'));
    try { console.log(late); } catch (error) { console.log(error.message); }`;
  expect(await run({ ...LATE, 'main.ts': main })).toMatch(/were overwritten; restart the program$/);
});

test.each([
  ['export let n = 1;', 'n.ts exports a variable'],
  ['export const n = "import_a.b";', 'looks like an import'],
])('the source %s is rejected, because the bundle would change its meaning', async (text, message) => {
  const files = { 'main.ts': 'import { n } from "./n.ts"; console.log(n);', 'n.ts': text };
  await expect(run(files)).rejects.toThrow(message);
});
