import { expect, test } from 'vitest';

import { BuildSteps } from './steps.ts';

const FROM = 'Step 1/3 : FROM busybox\n';
const CACHED = 'Step 2/3 : RUN make\n ---> Using cache\n ---> 0123456789ab\n';
const COPIED = 'Step 3/3 : COPY . .\n ---> ba9876543210\n';
const END = 'Successfully built ba9876543210\nSuccessfully tagged shop:1\n';

test.each<[string, readonly string[], string]>([
  ['hides a fully cached build', [FROM, CACHED, CACHED, END], ''],
  ['hides a cached later stage', [FROM, CACHED, `[2/2] ${FROM}`, `[2/2] ${CACHED}`, END], ''],
  ['shows a cache miss', [FROM, CACHED, COPIED, END], FROM + CACHED + COPIED + END],
  [
    'shows the output of a command',
    [FROM, 'Step 2/3 : RUN make\n', 'cc\n'],
    `${FROM}Step 2/3 : RUN make\ncc\n`,
  ],
  ['shows a warning', [FROM, CACHED, '[Warning] no such arg\n'], `${FROM}${CACHED}[Warning] no such arg\n`],
])('%s', (_name, chunks, shown) => {
  const steps = new BuildSteps();
  expect(chunks.map((piece) => steps.take(piece)).join('')).toBe(shown);
  expect(steps.isShown).toBe(shown !== '');
});

test('a quiet build buffers its last output for a failure', () => {
  const steps = new BuildSteps({ isQuiet: true });
  expect(steps.take(FROM) + steps.take(`x${'y'.repeat(20_000)}\n`) + steps.take('no such file\n')).toBe('');
  const last = steps.reveal();
  expect([last.length, last.slice(-15)]).toEqual([16 * 1024, 'y\nno such file\n']);
});
