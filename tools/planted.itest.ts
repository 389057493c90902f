import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { findOverlongFiles } from './file-length.ts';

/** Verifies that the static checks of `npm run check` detect violations planted in a small fake repository. */
const ROOT = fileURLToPath(new URL('..', import.meta.url));
const FILES: Readonly<Record<string, string>> = {
  'package.json': '{"name":"planted","private":true,"type":"module","workspaces":["libs/*"]}',
  'tsconfig.json':
    '{"compilerOptions":{"target":"ES2023","module":"NodeNext","strict":true,"noEmit":true,"allowImportingTsExtensions":true,"types":[]}}',
  'libs/raft/package.json': '{"name":"@skep/raft","version":"0.1.0","type":"module"}',
  'libs/raft/src/index.ts': "export { used } from './used.ts';\n",
  'libs/raft/src/used.ts':
    "import { rows } from '../../store/src/index.ts';\nexport const used = rows;\nexport const forgotten = 1;\n",
  'libs/store/package.json': '{"name":"@skep/store","version":"0.1.0","type":"module"}',
  'libs/store/src/index.ts':
    'const late = async (): Promise<number> => 1;\nexport const rows = (): void => {\n  late();\n};\n',
  'agent/package.json': '{"name":"@skep/agent","version":"0.1.0","type":"module"}',
  'agent/src/engine/api/words.ts': "export { stop } from '../container/stop.ts';\n",
  'agent/src/engine/container/stop.ts': "export { start as stop } from '../engine.ts';\n",
  'agent/src/engine/one/one.ts': "export { two as one } from '../two/two.ts';\n",
  'agent/src/engine/two/two.ts': 'export const two = 2;\n',
  'agent/src/engine/engine.ts': 'export const start = 1;\n',
};

let tree: string;

beforeAll(() => {
  tree = mkdtempSync(join(tmpdir(), 'skep-planted-'));
  for (const [path, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(tree, path)), { recursive: true });
    writeFileSync(join(tree, path), text);
  }
  const configs = [
    '.dependency-cruiser.cjs',
    'libs/model/package.json',
    'oxlint.config.ts',
    'tools/folder-layers.cjs',
    'tools/lint-syntax.ts',
    'knip.json',
    'tsconfig.base.json',
  ];
  for (const path of configs) {
    cpSync(join(ROOT, path), join(tree, path));
  }
});

afterAll(() => {
  rmSync(tree, { recursive: true, force: true });
});

function run(program: string, args: readonly string[]): Promise<{ code: number; output: string }> {
  return new Promise((resolve) => {
    execFile(
      join(ROOT, 'node_modules/.bin', program),
      args,
      { cwd: tree, env: { ...process.env, NO_COLOR: '1' } },
      (error, stdout, stderr) => {
        resolve({ code: error === null ? 0 : Number(error.code), output: stdout + stderr });
      },
    );
  });
}

test('depcruise reports an import that violates the package layers', async () => {
  const { code, output } = await run('depcruise', ['--config', '.dependency-cruiser.cjs', 'libs']);
  expect(code).toBeGreaterThan(0);
  expect(output).toMatch(/layer-libs-raft: libs\/raft\/src\/used\.ts → libs\/store\/src\/index\.ts/);
  expect(output).toMatch(/no-deep-imports|layer-libs-raft/);
});

test('depcruise reports an import that violates the folder layers', async () => {
  const { output } = await run('depcruise', ['--config', '.dependency-cruiser.cjs', 'agent']);
  expect(output).toMatch(/layer-agent-src-engine-api: \S+api\/words\.ts → \S+container\/stop\.ts/);
  expect(output).toMatch(/layer-agent-src-engine-container: \S+stop\.ts → \S+engine\.ts/);
  expect(output).toMatch(/layer-agent-src-engine-unlisted: \S+one\.ts → \S+two\.ts/);
});

test('knip reports an unused export', async () => {
  const { code, output } = await run('knip', ['--no-progress', '--include', 'exports']);
  expect(code).toBeGreaterThan(0);
  expect(output).toMatch(/forgotten.*libs\/raft\/src\/used\.ts/);
  expect(output).not.toMatch(/\bused\b.*libs\/raft\/src\/index\.ts/);
});

test('oxlint reports a floating promise, and async code in a pure package', async () => {
  const { code, output } = await run('oxlint', ['--type-aware', 'libs']);
  expect(code).toBeGreaterThan(0);
  expect(output).toContain('no-floating-promises');
  expect(output).toContain('Pure packages are synchronous.');
});

test('the length check rejects 501 lines and accepts 500', () => {
  const text = (lines: number) => Array.from({ length: lines }, () => 'x').join('\n');
  expect(
    findOverlongFiles([
      { path: 'a.ts', text: text(501) },
      { path: 'b.ts', text: text(500) },
    ]),
  ).toEqual(['a.ts (501)']);
});
