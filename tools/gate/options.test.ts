import { expect, test } from 'vitest';

import { unwrap } from '@skep/kernel';

import { parseOptions } from './options.ts';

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
