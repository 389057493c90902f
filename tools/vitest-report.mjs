// Runs vitest with one of the project's configurations and counts from its JSON report.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';

import { runChild } from './child.mjs';
import { ROOT } from './prepare.mjs';
import { cutOffFiles, strayErrors, vitestTroubles } from './troubles.mjs';

/**
 * A failed test is tried once more, as a busy machine can make it fail; that is told at the end of the run. One that
 * names a seed is not: the next try would draw another.
 */
const SECOND_TRY = ['--retry.count=1', '--retry.condition=^(?![^]*seed)'];

/** Of what vitest says on its standard error: the last of it is told with a failure that has no test. */
const WORDS_KEPT = 20_000;

/** The files that take the most time, for those who want the whole to take less. */
function longest(testResults) {
  return testResults
    .map(({ name, startTime, endTime }) => ({ name, seconds: Math.round((endTime - startTime) / 1000) }))
    .sort((a, b) => b.seconds - a.seconds)
    .slice(0, 8)
    .map(({ name, seconds }) => `${relative(ROOT, name)} ${seconds} s`);
}

/** What several runs have found together. */
export const sumOf = (results) =>
  results.reduce((sum, { passed, failed, troubles }) => ({
    passed: sum.passed + passed,
    failed: sum.failed + failed,
    troubles: [...sum.troubles, ...troubles],
  }));

/**
 * Runs the tests of a configuration. Node itself dies now and then ("Check failed: jit_page.has_value()", with several
 * threads in a process), and takes its file's tests along: that file is run once more, which is told at the end.
 * See {@link runOnce}.
 */
export async function runVitest(name, config, args = [], options = {}) {
  const { passed, failed, troubles, cutOff } = await runOnce(name, config, args, options);
  if (cutOff.length === 0) {
    return { passed, failed, troubles };
  }
  const again = await runOnce(`${name}, again`, config, [...cutOff, ...flagsOf(args)], options);
  const words = `the process of these tests died, and they ran again: ${cutOff.join(', ')}`;
  return {
    passed: passed + again.passed,
    failed: again.failed,
    troubles: [...again.troubles, { name, words, isFlaky: true }],
  };
}

/** Arguments without those that choose files. */
function flagsOf(args) {
  const isFlag = (arg) => arg?.startsWith('--') === true;
  return args.flatMap((arg, index) => {
    const value = args[index + 1];
    if (!isFlag(arg) || arg === '--exclude') {
      return [];
    }
    return arg.includes('=') || value === undefined || isFlag(value) ? [arg] : [arg, value];
  });
}

/**
 * Runs the tests of a configuration, their output on this terminal. `prefix` is put before the command line. With
 * `isHeldBack` the output comes in one piece at the end, so that others may print meanwhile.
 * @returns how many passed and failed, what went wrong, and files whose process died; a run that ends without a report
 *   counts as one failure
 */
async function runOnce(name, config, args, { prefix = [], isHeldBack = false, env = {} }) {
  const folder = mkdtempSync(join(tmpdir(), 'skep-report-'));
  const report = join(folder, 'report.json');
  const argv = [
    ...prefix,
    'vitest',
    'run',
    '--config',
    config,
    '--reporter=dot',
    `--reporter=${join(ROOT, 'tools/diff-reporter.mjs')}`,
    '--reporter=json',
    `--outputFile.json=${report}`,
    ...SECOND_TRY,
    ...args,
  ];
  const { code, words } = await runChild(argv, {
    env,
    isHeldBack,
    title: `${name}\n`,
    wordsKept: WORDS_KEPT,
  });
  try {
    const {
      numPassedTests: passed,
      numFailedTests: failed,
      testResults,
    } = JSON.parse(readFileSync(report, 'utf8'));
    process.stdout.write(`the longest of ${name}: ${longest(testResults).join(', ')}\n`);
    const brokenFiles = testResults.filter(
      ({ status, assertionResults }) => status === 'failed' && assertionResults.length === 0,
    ).length;
    const unexplained = code !== 0 && failed + brokenFiles === 0 ? 1 : 0;
    const cutOff = unexplained === 1 ? cutOffFiles(testResults).map((file) => relative(ROOT, file)) : [];
    const troubles = vitestTroubles(testResults);
    if (unexplained === 1) {
      troubles.push({ name, words: `vitest ended with code ${code}\n${strayErrors(words)}`, isFlaky: false });
    }
    return { passed, failed: failed + brokenFiles + unexplained, troubles, cutOff };
  } catch {
    const words = `vitest ended with code ${code} and left no report`;
    return { passed: 0, failed: 1, troubles: [{ name, words, isFlaky: false }], cutOff: [] };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
