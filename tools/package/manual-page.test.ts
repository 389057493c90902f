import { expect, test } from 'vitest';

import { manualPage } from './manual-page.ts';

const page = (help: string): string =>
  manualPage({ name: 'tool', section: 8, version: '1.2.3', description: 'Use it.', help });

test('converts help into a man page with a name, sections and a paragraph per flag', () => {
  const help = [
    'Usage: tool [options] <file>',
    '',
    'Maker: mends files',
    '',
    'Options:',
    '  -q, --quiet  says nothing,',
    '               whatever happens',
    '',
    'Exit codes: 0 done,',
    '1 not.',
  ];
  expect(page(help.join('\n')).split('\n')).toEqual([
    '.TH TOOL 8 "" "Skep 1.2.3"',
    '.SH NAME',
    String.raw`tool \- mends files`,
    '.SH SYNOPSIS',
    '.B tool [options] <file>',
    '.SH DESCRIPTION',
    'Use it.',
    '.PP',
    '.PP',
    '.SH OPTIONS',
    '.TP',
    String.raw`.B \-q, \-\-quiet`,
    'says nothing,',
    'whatever happens',
    '.PP',
    'Exit codes: 0 done,',
    '1 not.',
    '',
  ]);
});

test('a section title can have two words', () => {
  expect(page('tool: works\n\nExit codes:\n  0  success')).toContain('.SH EXIT CODES\n.TP\n.B 0\nsuccess');
});

test('escapes text that roff would interpret as a request', () => {
  const lines = page("tool: works\n\n.hidden C:\\x\n'quoted' words").split('\n');
  expect(lines).toContain(String.raw`\&.hidden C:\ex`);
  expect(lines).toContain(String.raw`\&'quoted' words`);
  expect(lines).toContain('.B tool [options]');
});
