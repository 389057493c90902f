import type { StatusResponse } from '@skep/buildkit';
import { expect, test } from 'vitest';

import { ProgressBoard } from './progress-board.ts';

function board(): ProgressBoard {
  let id = 0;
  return new ProgressBoard({ nowMs: () => 1_000, newId: () => String((id += 1)) });
}

async function readAll(
  from: ProgressBoard,
  signal = new AbortController().signal,
): Promise<Partial<StatusResponse>[]> {
  const found: Partial<StatusResponse>[] = [];
  for await (const message of from.read(signal)) {
    found.push(message);
  }
  return found;
}

test('a late reader receives all messages, each with the complete vertex', async () => {
  const told = board();
  const step = told.begin('[1/1] RUN make');
  step.log('stderr', 'hm');
  step.transfer('layer', 5, 10);
  step.markCached();
  step.end('it broke');
  told.close();
  const [news] = await readAll(told);
  expect(news?.vertexes).toEqual([
    { digest: 'sha256:1', name: '[1/1] RUN make' },
    { digest: 'sha256:1', name: '[1/1] RUN make', started: { seconds: 1, nanos: 0 } },
    {
      digest: 'sha256:1',
      name: '[1/1] RUN make',
      started: { seconds: 1, nanos: 0 },
      completed: { seconds: 1, nanos: 0 },
      cached: true,
      error: 'it broke',
    },
  ]);
  expect(news?.logs).toMatchObject([{ vertex: 'sha256:1', stream: 2 }]);
  // Ending a step completes its open transfers.
  expect(news?.statuses?.map(({ completed }) => completed !== undefined)).toEqual([false, true]);
});

test('applies backpressure for a slow reader, but not after it disconnects', async () => {
  const told = board();
  const leave = new AbortController();
  const reading = told.read(leave.signal);
  const first = reading.next();
  const step = told.begin('noisy');
  await first;
  for (let line = 0; line < 3_000; line += 1) {
    step.log('stdout', 'line\n');
  }
  let isFree = false;
  const waiting = told.settled().then(() => (isFree = true));
  await new Promise((resolve) => setImmediate(resolve));
  expect(isFree).toBe(false);
  leave.abort();
  await waiting;
  expect(isFree).toBe(true);
});

test('drops output but not steps when there is no reader', async () => {
  const told = board();
  const step = told.begin('noisy');
  for (let line = 0; line < 10_000; line += 1) {
    step.log('stdout', 'line\n');
  }
  step.end();
  told.close();
  await told.settled();
  const [news] = await readAll(told);
  expect(news?.logs?.length).toBeLessThan(2_100);
  expect(news?.vertexes).toHaveLength(3);
});
