// npm run check: everything that needs neither root nor a cluster. Each part is one check; the last line counts them.
import { spawn } from 'node:child_process';
import { constants, setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';

import { CHILD_ENV, ROOT, installPackages, withObstacles } from './prepare.mjs';
import { tellTroubles } from './troubles.mjs';
import { runVitest, sumOf } from './vitest-report.mjs';

const CODE = ['libs', 'apps', 'agent', 'docker-dev', 'tests', 'tools'];

/** Before everything else: what the others read. */
const FIRST = [['generate', ['node', 'tools/prisma-generate.mjs']]];

/** The native compiler: a third of the time. Other tools need version 6's interface, which has no native twin yet. */
const TSC = ['node', 'node_modules/typescript-native/bin/tsc'];

/** Each checker works out by itself the types that it needs: several take more than twice the processor's time of one. */
const ONE_CHECKER = ['--checkers', '1', '--builders', '1'];
/** The same for the linter's types, which has no flag for it; and its memory is tidied less often. */
const ONE_THREAD = ['env', 'GOMAXPROCS=1', 'GOGC=400'];

/** Two at a time, the longest first. */
const STATIC = [
  ['lint', [...ONE_THREAD, 'oxlint', '--type-aware', '--max-warnings', '0', ...CODE]],
  ['format', ['oxfmt', '--check', '.']],
  ['types', [...TSC, '-b', ...ONE_CHECKER]],
  ['import rules', ['depcruise', '--config', '.dependency-cruiser.cjs', ...CODE]],
  ['unused code', ['knip', '--no-progress']],
];
const LANES = 2;

/** Tests run besides and wait for much: a check takes the time they leave, and never holds them up. */
function giveWay({ pid }) {
  try {
    setPriority(pid, constants.priority.PRIORITY_LOW);
  } catch {
    // It has ended already, or never began.
  }
}

/**
 * Runs one command; its output is shown when it fails.
 * @returns what went wrong, if anything did
 */
function check(name, argv, tell) {
  const started = performance.now();
  return new Promise((resolve) => {
    const child = spawn(argv[0], argv.slice(1), {
      cwd: ROOT,
      env: { ...CHILD_ENV, FORCE_COLOR: '0' },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    giveWay(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk) => (output = (output + chunk).slice(-20_000)));
    }
    child.on('error', (error) => (output += error.message));
    child.on('close', (code) => {
      const seconds = ((performance.now() - started) / 1000).toFixed(1);
      tell(
        `${code === 0 ? 'ok  ' : 'FAIL'} ${name} (${seconds} s)\n${code === 0 ? '' : `${output.trim()}\n`}`,
      );
      resolve(code === 0 ? undefined : { name, words: output, isFlaky: false });
    });
  });
}

/** Runs checks of a queue, one after the other, until none is left. */
async function inTurn(queue, tell) {
  const result = { passed: 0, failed: 0, troubles: [] };
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    const trouble = await check(...next, tell);
    if (trouble === undefined) {
      result.passed += 1;
    } else {
      result.failed += 1;
      result.troubles.push(trouble);
    }
  }
  return result;
}

const print = (text) => process.stdout.write(text);

/** Makes what the checks and the tests read. */
export const generate = () => inTurn([...FIRST], print);

/** Runs all static checks in the time that others leave; `tell` gets what each has to say. */
export async function checkStatic(tell = print) {
  const queue = [...STATIC];
  return sumOf(await Promise.all(Array.from({ length: LANES }, () => inTurn(queue, tell))));
}

export const runUnitTests = () => runVitest('unit tests', 'vitest.config.ts', [], { isHeldBack: true });

/** Runs all static checks and, at the same time, the unit tests. */
async function checkAll() {
  const generated = await generate();
  return sumOf([generated, ...(await Promise.all([runUnitTests(), checkStatic()]))]);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await withObstacles(async () => {
    await installPackages((line) => process.stdout.write(`${line}\n`));
    const { passed, failed, troubles } = await checkAll();
    process.stdout.write(`\n${tellTroubles(troubles)}${passed} passed, ${failed} failed\n`);
    process.exitCode = failed === 0 ? 0 : 1;
  });
}
