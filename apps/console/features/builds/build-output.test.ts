import { expect, test } from 'vitest';

import { LOG_LENGTH_MAX, NO_OUTPUT, appendChunk, withoutOverwritten } from './build-output.ts';

const output = (text: string) => `${JSON.stringify({ type: 'output', text })}\n`;

test('reads events and keep-alive lines, wherever the response is split', () => {
  const response = `{"type":"started"}\n${output('one\n')}\n${output('two')}{"type":"finished"}\n`;
  for (let at = 0; at < response.length; at += 1) {
    const first = appendChunk(NO_OUTPUT, response.slice(0, at));
    expect(first.isFinished).toBe(false);
    expect(appendChunk(first, response.slice(at))).toEqual({ text: 'one\ntwo', rest: '', isFinished: true });
  }
});

test('keeps the end of a long log, and marks the cut', () => {
  const { text } = appendChunk(NO_OUTPUT, output('x'.repeat(2 * LOG_LENGTH_MAX)) + output('end'));
  const [mark, rest = ''] = text.split('\n');
  expect([mark, rest.length, rest.slice(-4)]).toEqual([
    '[earlier output was discarded]',
    LOG_LENGTH_MAX,
    'xend',
  ]);
});

test('a carriage return overwrites its line, except at the end of it', () => {
  expect(withoutOverwritten('10%\r50%\r100%\n\ndone\r\n')).toBe('100%\n\ndone\n');
});
