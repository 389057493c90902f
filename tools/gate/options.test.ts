import { expect, test } from 'vitest';

import { unwrap } from '@skep/kernel';

import { parseOptions, parseSeed } from './options.ts';

const parse = (line: string) => unwrap(parseOptions('test', line.split(' ')));

test.each([
  ['--changed', 'HEAD', []],
  ['--changed main~2', 'main~2', []],
  ['--changed=v1 unit', 'v1', ['unit']],
  ['--changed unit', 'HEAD', ['unit']],
  ['--changed --verbose', 'HEAD', []],
  ['engine libs/oci', undefined, ['engine', 'libs/oci']],
])('%s', (line, changedSince, targets) => {
  expect(parse(line)).toMatchObject({ action: 'run', changedSince, targets });
});

test.each([
  ['--jobs 0', '--jobs: "0" is not an integer from 1 to 32'],
  ['--jobs many', '--jobs: "many" is not an integer'],
  ['--failed --changed', '--changed starts a new run'],
  ['--retry', "Unknown option '--retry'"],
])('%s is an error', (line, message) => {
  expect(() => parse(line)).toThrow(message);
});

test('SKEP_SEED is an optional integer', () => {
  expect([undefined, '0', '4711', '-7'].map((text) => unwrap(parseSeed(text)))).toEqual([
    undefined,
    0,
    4711,
    -7,
  ]);
  for (const text of ['', 'abc', '1.5']) {
    expect(() => unwrap(parseSeed(text))).toThrow(`SKEP_SEED: "${text}" is not an integer`);
  }
});
