import { expect, test } from 'vitest';

import { listEnvFile } from '@skep/compose/env-file';

import { envOfRows, variableErrors, variableRowOf, withEntries } from './variable-rows.ts';

const imported = (text: string, env: readonly string[] = []) =>
  withEntries(env.map(variableRowOf), listEnvFile(text));

test('keeps the entries of a spec as they are', () => {
  const env = ['A= "quoted" ', 'B=two\nlines', 'C=', 'BARE', 'D=a=b'];
  expect(envOfRows(env.map(variableRowOf))).toEqual(env);
});

test.each([
  ['\uFEFFA=1\r\n\r\n# comment\r\nexport B=2 # note', ['A=1', 'B=2']],
  ['A="a\\nb"\nB=\'$x # y\'\nC="one\r\ntwo"', ['A=a\nb', 'B=$x # y', 'C=one\ntwo']],
  ['A=1\nB=${A}2\nA=3', ['A=3', 'B=12']],
  ['PASSWORD=pa$word', ['PASSWORD=pa$word']],
])('imports %j', (text, env) => {
  const rows = imported(text);
  expect(envOfRows(rows)).toEqual(env);
  expect(variableErrors(rows).filter(Boolean)).toEqual([]);
});

test('an import replaces variables in place, and keeps the others', () => {
  expect(envOfRows(imported('C=3\nA=new', ['A=1', '=', 'B=2']))).toEqual(['A=new', 'B=2', 'C=3']);
});

test('an invalid line gets a row with its number', () => {
  expect(variableErrors(imported('A="1\n2"\nno equals\nWORD\nB=\'open\nC=1'))).toEqual([
    undefined,
    { code: 'envSyntax', detail: '3' },
    { code: 'envSyntax', detail: '4' },
    { code: 'envQuote', detail: '5' },
    undefined,
  ]);
});
