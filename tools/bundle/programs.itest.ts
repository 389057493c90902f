import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, onTestFinished, test } from 'vitest';

// A program evaluates most modules late or never, so these tests evaluate all modules of the built programs.

interface Module {
  readonly name: string;
  readonly source: string;
  readonly requires: Readonly<Record<string, number>>;
  readonly links: readonly (number | string)[];
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const MANAGER = 'apps/manager/dist/modules.mjs';

const { entryScript, writeArchive } = (await import(new URL('archive.mjs', import.meta.url).href)) as {
  entryScript: (archive: object, entry: number, exports: string[]) => string;
  writeArchive: (modules: readonly Module[]) => { build: string; text: string };
};

function readModules(path: string): Module[] {
  const records = readFileSync(join(ROOT, path), 'latin1').split(/[\da-f]{12}(?=\{"name":")/);
  return records.slice(1).map((record) => JSON.parse(record) as Module);
}

/** Runs a program that consists of `modules` and a new main module, and returns its output. */
function run(modules: readonly Module[], main: Pick<Module, 'source' | 'links'>): string {
  const directory = mkdtempSync(join(tmpdir(), 'skep-programs-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
  const { build, text } = writeArchive([...modules, { name: 'test', requires: {}, ...main }]);
  writeFileSync(join(directory, 'main.mjs'), entryScript({ build, threads: {} }, modules.length, []) + text);
  return node(join(directory, 'main.mjs'));
}

const node = (...args: readonly string[]): string =>
  execFileSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8', maxBuffer: Infinity });

test.each(['agent/dist/modules.mjs', MANAGER, 'apps/cli/dist/swarm.mjs'])(
  'every name that a module of %s imports has a value',
  (path) => {
    const modules = readModules(path);
    const links = modules.flatMap((module) => module.links);
    const names = links.filter((_, index) => index % 2 === 1);
    expect(names.length).toBeGreaterThan(1000);
    const source = `console.log(${JSON.stringify(names)}.filter((_, index) => $link(index) === undefined))`;
    expect(run(modules, { source, links })).toBe('[]\n');
  },
);

test('the schemas that the bundle builds on first use describe the same API as the source', () => {
  const modules = readModules(MANAGER);
  const id = modules.findIndex(({ name }) => name === 'libs/contract/src/openapi.ts');
  const bundled = run(modules, {
    source: 'console.log(JSON.stringify($link(0)()))',
    links: [id, 'toOpenApi'],
  });
  const original = node(
    '--eval',
    'import("./libs/contract/src/openapi.ts").then((m) => console.log(JSON.stringify(m.toOpenApi())))',
  );
  expect(JSON.parse(bundled)).toEqual(JSON.parse(original));
});

test('each schema that the bundle builds on first use equals its source', () => {
  const modules = readModules(MANAGER);
  const all = modules.flatMap(({ links }) =>
    links.flatMap((id, index) =>
      typeof id === 'number' && modules[id]?.source.includes('$deferred') === true
        ? [[id, links[index + 1] ?? ''] as const]
        : [],
    ),
  );
  const links = [...new Map(all.map((link) => [link.join(), link])).values()];
  expect(links.length).toBeGreaterThan(300);
  const print = `(values) => console.log(JSON.stringify(
    values.map((value) => value.toJSONSchema?.({ io: 'input', unrepresentable: 'any' }) ?? typeof value)))`;
  const bundled = run(modules, {
    source: `(${print})(Array.from({ length: ${String(links.length)} }, (_, index) => $link(index)))`,
    links: links.flat(),
  });
  const imports = JSON.stringify(links.map(([id, name]) => [`./${modules[id]?.name ?? ''}`, name]));
  const original = node(
    '--eval',
    `Promise.all(${imports}.map(async ([path, name]) => (await import(path))[name])).then(${print})`,
  );
  expect(JSON.parse(bundled)).toEqual(JSON.parse(original));
});
