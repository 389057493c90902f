import { pino } from 'pino';
import { afterAll, expect, test } from 'vitest';

import { ComposeReader } from '../stacks/compose-reader.ts';
import { readStackText, type StackText } from './stack-files.ts';

const reader = new ComposeReader(pino({ level: 'silent' }));
afterAll(() => reader.close());

const WEB = 'services:\n  web:\n    image: nginx:${TAG}\n';

const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('');

function read(files: Readonly<Record<string, string>>, paths?: readonly string[]): Promise<StackText> {
  const entries = new Map(
    Object.entries(files).map(([path, text]) => [
      path,
      { type: 'file', size: text.length, data: Buffer.from(text) } as const,
    ]),
  );
  return readStackText(
    { name: 'shop', paths },
    { read: () => Promise.resolve(entries), list: () => Promise.resolve(undefined) },
    { compose: (text) => reader.read(text, new Map()), variables: (text) => reader.variables(text) },
  );
}

test('the worker expands the .env next to the Compose file', async () => {
  const files = { 'app/compose.yaml': WEB, 'app/.env': 'A=1\nTAG=$A-${COMPOSE_PROJECT_NAME}$B' };
  const { text, warnings } = await read(files, ['app']);
  expect(text.variables).toEqual({ TAG: '1-shop' });
  expect(warnings[0]?.message).toContain('$B in TAG (app/.env:2)');
});

test('a .env whose values are too large together is rejected at its line', async () => {
  const doubling = lines(12, (index) => `A${index + 1}=$A${index}$A${index}`);
  const env = `A0=${'x'.repeat(64)}\n${doubling}${lines(100, (index) => `B${index}=$A12`)}`;
  await expect(read({ 'compose.yaml': WEB, '.env': env })).rejects.toMatchObject({
    code: 'invalid_argument',
    message: expect.stringMatching(/^\.env, line 27: the variables expand to more than 4 MiB/) as string,
  });
});

test('a file counts for each path that refers to it', async () => {
  const configs = lines(20, (index) => `  c${index}: {file: ${'./'.repeat(index)}large}`);
  const files = { 'compose.yaml': `${WEB}configs:\n${configs}`, large: 'x'.repeat(1_000_000) };
  await expect(read(files)).rejects.toThrow('limited to 4 MiB in total, which ././././large exceeds');
});

test.each([
  [5, 'limited to 4 MiB in total, which compose.yaml exceeds'],
  [101, 'at most 100 Compose files'],
])('COMPOSE_FILE cannot repeat a large file %i times', async (count, message) => {
  const env = `COMPOSE_FILE=${Array(count).fill('compose.yaml').join(':')}`;
  await expect(read({ 'compose.yaml': WEB.padEnd(1_000_000, '#'), '.env': env })).rejects.toThrow(message);
});
