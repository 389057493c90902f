// What went wrong in a long run, told once more at its end: by then the place where it happened has scrolled away.
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

import { ROOT } from './prepare.mjs';

const WORDS_OF_ONE = 1500;
const MOST_TOLD = 12;

/**
 * @typedef {object} Trouble
 * @property {string} name the test or check
 * @property {string} words what it said
 * @property {boolean} isFlaky it passed at the second try
 */

/** @returns {Trouble[]} those of a vitest report */
export function vitestTroubles(testResults) {
  return testResults.flatMap(({ name, status, message, assertionResults }) => {
    const file = relative(ROOT, name);
    const tests = assertionResults
      .filter((test) => test.status === 'failed' || test.failureMessages.length > 0)
      .map((test) => ({
        name: `${file} > ${test.fullName}`,
        words: test.failureMessages.join('\n'),
        isFlaky: test.status !== 'failed',
      }));
    return status === 'failed' && tests.every(({ isFlaky }) => isFlaky)
      ? [...tests, { name: file, words: message, isFlaky: false }]
      : tests;
  });
}

/**
 * @returns {string[]} files whose process ended before all of their tests had run. One that ended before its tests were
 *   known counts as passed in the report, without a test
 */
export function cutOffFiles(testResults) {
  return testResults
    .filter(({ status: ofFile, assertionResults }) =>
      assertionResults.length === 0
        ? ofFile === 'passed'
        : assertionResults.some(({ status }) => status === 'pending'),
    )
    .map(({ name }) => name);
}

/** @returns {string} what vitest prints of errors that belong to no test; empty when there were none */
export function strayErrors(said) {
  const plain = stripVTControlCharacters(said);
  const begin = plain.lastIndexOf('Unhandled Errors');
  return begin === -1 ? '' : plain.slice(begin);
}

/** @returns {Trouble[]} those of a Playwright report */
export function playwrightTroubles({ suites = [] }) {
  return suites.flatMap((suite) => [
    ...playwrightTroubles(suite),
    ...(suite.specs ?? []).flatMap(({ title, file, line, tests }) =>
      tests
        .filter(({ status }) => status === 'unexpected' || status === 'flaky')
        .map(({ status, results }) => ({
          name: `${file}:${line} > ${title}`,
          words: results.flatMap(({ errors }) => errors.map(({ message }) => message)).join('\n'),
          isFlaky: status === 'flaky',
        })),
    ),
  ]);
}

/** @returns {string} the lines to print last; none when all went well */
export function tellTroubles(troubles) {
  const ordered = [...troubles].sort((a, b) => Number(a.isFlaky) - Number(b.isFlaky));
  const told = ordered.slice(0, MOST_TOLD).map(({ name, words, isFlaky }) => {
    const plain = stripVTControlCharacters(words).trim().slice(0, WORDS_OF_ONE);
    return `${isFlaky ? 'FLAKY (passed at the second try)' : 'FAILED'} ${name}\n${plain.replaceAll(/^/gm, '    ')}\n`;
  });
  const more = ordered.length - told.length;
  return [...told, ...(more > 0 ? [`and ${more} more, further up\n`] : [])].join('\n');
}
