import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, expect, test } from 'vitest';

interface Trouble {
  readonly name: string;
  readonly words: string;
  readonly isFlaky: boolean;
}

// Plain JavaScript without types: it runs before anything is installed.
const { tellTroubles } = (await import(new URL('troubles.mjs', import.meta.url).href)) as {
  readonly tellTroubles: (troubles: readonly Trouble[]) => string;
};

const ROOT = join(import.meta.dirname, '..');
/** Below the project, where vitest can be found. */
const folder = mkdtempSync(join(ROOT, 'node_modules/.troubles-'));
afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
});

const PLANTED = `
import { expect, test } from 'vitest';
let tries = 0;
test('passes', () => {});
test('is wrong', () => expect('what came').toBe('what should'));
test('is late once', () => expect((tries += 1)).toBe(2));
test('finds a seed', () => { tries += 1; throw new Error(tries > 3 ? 'tried again' : 'with seed 7'); });
`;

const RUNNER = `
import { runVitest } from ${JSON.stringify(new URL('vitest-report.mjs', import.meta.url).href)};
const result = await runVitest('planted', process.argv[2], ['--root', process.argv[3]], { isHeldBack: true });
process.stdout.write('\\n' + JSON.stringify(result));
`;

interface Result {
  readonly passed: number;
  readonly failed: number;
  readonly troubles: readonly Trouble[];
}

/** Runs planted tests as `npm test` does. */
function runPlanted(name: string, text: string): Result {
  const root = join(folder, name);
  mkdirSync(root);
  writeFileSync(join(root, 'planted.test.mjs'), text);
  writeFileSync(join(root, 'vitest.config.mjs'), 'export default {};\n');
  writeFileSync(join(root, 'run.mjs'), RUNNER);
  const argv = [join(root, 'run.mjs'), join(root, 'vitest.config.mjs'), root];
  const { stdout } = spawnSync(process.execPath, argv, {
    encoding: 'utf8',
    env: { PATH: process.env['PATH'] },
  });
  return JSON.parse(stdout.slice(stdout.lastIndexOf('\n'))) as Result;
}

test('a run ends with the names and words of what failed, and of what passed at the second try only', () => {
  const result = runPlanted('failing', PLANTED);
  expect(result).toMatchObject({ passed: 2, failed: 2 });
  const told = tellTroubles(result.troubles);
  expect(told).toMatch(/^FAILED \S+planted\.test\.mjs > is wrong\n {4}AssertionError: expected 'what came'/);
  expect(told).toMatch(/\n {4}Expected: "what should"\n {4}Received: "what came"\n {4} +at /);
  expect(told).toMatch(/\nFAILED \S+ > finds a seed\n {4}Error: with seed 7\n/);
  expect(told).toMatch(/\nFLAKY \(passed at the second try\) \S+ > is late once\n/);
  expect(told).not.toContain('tried again');
  expect(told).not.toContain('passes');
});

test('a file whose process died is run again, and that is told; one that dies again has failed', () => {
  const dying = (when: string): string => `
import { existsSync, writeFileSync } from 'node:fs';
import { test } from 'vitest';
const mark = import.meta.dirname + '/mark';
test('passes', () => {});
test('dies', async () => {
  if (${when}) {
    writeFileSync(mark, '');
    process.kill(process.pid, 'SIGTRAP');
    await new Promise((resolve) => setTimeout(resolve, 10_000));
  }
});
`;
  const once = runPlanted('once', dying('!existsSync(mark)'));
  expect(once).toMatchObject({ passed: 2, failed: 0, troubles: [{ isFlaky: true }] });
  expect(once.troubles[0]?.words).toMatch(/died, and they ran again: \S+once\/planted\.test\.mjs/);
  expect(runPlanted('always', dying('true')).failed).toBe(1);
});

test('so is one whose process died before its tests were known', () => {
  const text = `
import { existsSync, writeFileSync } from 'node:fs';
import { test } from 'vitest';
const mark = import.meta.dirname + '/mark';
if (!existsSync(mark)) {
  writeFileSync(mark, '');
  process.kill(process.pid, 'SIGTRAP');
}
test('passes', () => {});
`;
  const result = runPlanted('early', text);
  expect(result).toMatchObject({ passed: 1, failed: 0, troubles: [{ isFlaky: true }] });
  expect(result.troubles[0]?.words).toContain('early/planted.test.mjs');
});

test('an error that belongs to no test is a failure, and told', () => {
  const result = runPlanted(
    'stray',
    `
import { test } from 'vitest';
test('passes', async () => {
  setTimeout(() => { throw new Error('nobody waits for this'); }, 0);
  await new Promise((resolve) => setTimeout(resolve, 50));
});
`,
  );
  expect(result).toMatchObject({ passed: 1, failed: 1 });
  expect(tellTroubles(result.troubles)).toContain('nobody waits for this');
});

test('a run without trouble says nothing of it, one with very much stays short', () => {
  expect(tellTroubles([])).toBe('');
  const many = Array.from({ length: 40 }, (_, index) => ({
    name: `test ${String(index)}`,
    words: 'x'.repeat(100_000),
    isFlaky: false,
  }));
  const told = tellTroubles(many);
  expect(told.length).toBeLessThan(25_000);
  expect(told).toContain('and 28 more');
});
