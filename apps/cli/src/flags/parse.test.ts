import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test, vi } from 'vitest';

import { parseCommand, parseEnvironment } from './parse.ts';

function readEnv(content: string | Buffer): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'skep-env-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'env'), content);
  return parseEnvironment(undefined, [join(folder, 'env')]);
}

test.each([
  ['# comment\r\n\r\nexport A=1 # note\r\n B = two words \r\n', ['A=1', 'B=two words']],
  [`A="a # b"\nB='c'\nC=d#e\nD=`, ['A=a # b', 'B=c', 'C=d#e', 'D=']],
  ['A=pa$$word\nB="${A} \\$x C:\\new"', ['A=pa$$word', 'B=${A} \\$x C:\\new']],
  [Buffer.from('\uFEFFA=é\n', 'utf16le'), ['A=é']],
])('--env-file takes the values of file %# literally', (content, expected) => {
  expect(readEnv(content)).toEqual(expected);
});

test('--env-file warns about an invalid line, and takes a bare name from the environment', () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  expect(readEnv('PATH\nSKEP_UNSET\nnot a name=1\n')).toEqual([`PATH=${process.env['PATH'] ?? ''}`]);
  expect(write).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(':3: warning: expected KEY=value'));
});

test('a command with an unterminated quote is rejected', () => {
  expect(parseCommand(`sh -c "echo 'a b'"`)).toEqual(['sh', '-c', "echo 'a b'"]);
  expect(() => parseCommand('sh -c "echo')).toThrow('unterminated quote');
});
