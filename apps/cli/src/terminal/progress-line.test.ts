import { afterEach, expect, test, vi } from 'vitest';

import { ProgressLine } from './progress-line.ts';

afterEach(() => {
  vi.restoreAllMocks();
});

function captureStderr(): readonly unknown[] {
  const output: unknown[] = [];
  vi.spyOn(process.stderr, 'write').mockImplementation((chunk) => {
    output.push(chunk);
    return true;
  });
  return output;
}

test('without a terminal, logs each service only when its line changes', () => {
  const output = captureStderr();
  const line = new ProgressLine(true);
  for (const running of ['0/3', '0/3', '3/3']) {
    line.show(`web: ${running} running`, 'web');
    line.show('clock: 0/1 running', 'clock');
  }
  expect(output).toEqual(['web: 0/3 running\n', 'clock: 0/1 running\n', 'web: 3/3 running\n']);
});

test('without a terminal, logs every 25% and ignores elapsed time', () => {
  const output = captureStderr();
  const line = new ProgressLine(true);
  for (const percent of [0, 3, 24, 25, 49, 51, 99]) {
    line.show(`${String(percent)}% sent, for ${String(percent)}s`);
  }
  expect(output).toEqual([
    '0% sent, for 0s\n',
    '25% sent, for 25s\n',
    '51% sent, for 51s\n',
    '99% sent, for 99s\n',
  ]);
});
