import { expect, test } from 'vitest';

import { logFile } from './log-file.ts';

function disk(freeBytes: number): {
  freeBytes: number;
  text: string;
  readonly log: ReturnType<typeof logFile>;
} {
  const file = {
    freeBytes,
    text: '',
    log: logFile((bytes) => {
      if (file.freeBytes === 0) {
        throw new Error('ENOSPC');
      }
      const part = bytes.subarray(0, file.freeBytes);
      file.freeBytes -= part.length;
      file.text += new TextDecoder().decode(part);
      return part.length;
    }),
  };
  return file;
}

test('writes buffered lines in order once the disk has space', () => {
  const file = disk(6);
  ['one\n', 'two\n', 'three\n'].forEach((line) => file.log.write(line));
  expect(file.text).toBe('one\ntw');
  file.freeBytes = 100;
  file.log.write('four\n');
  expect(file.text).toBe('one\ntwo\nthree\nfour\n');
});

test('the backlog is bounded, and logging resumes after it overflowed', () => {
  const file = disk(0);
  for (let count = 0; count < 3_000; count += 1) {
    file.log.write('x'.repeat(1024));
  }
  file.freeBytes = 1e7;
  file.log.write('end');
  expect(file.text).toHaveLength(1024 * 1024 + 3);
  expect(file.text.endsWith('end')).toBe(true);
});
