import type { StatusResponse } from '@skep/buildkit';
import { expect, test } from 'vitest';

import { BuildProgress } from './build-progress.ts';

function createProgress(): BuildProgress {
  let id = 0;
  return new BuildProgress({ nowMs: () => 1_000, newId: () => String((id += 1)) });
}

async function readAll(
  progress: BuildProgress,
  signal = new AbortController().signal,
): Promise<Partial<StatusResponse>[]> {
  const messages: Partial<StatusResponse>[] = [];
  for await (const message of progress.read(signal)) {
    messages.push(message);
  }
  return messages;
}

test('a late reader receives all messages, each with the complete vertex', async () => {
  const progress = createProgress();
  const step = progress.begin('[1/1] RUN make');
  step.log('stderr', 'hm');
  step.transfer('layer', 5, 10);
  step.markCached();
  step.end('it broke');
  progress.close();
  const [update] = await readAll(progress);
  expect(update?.vertexes).toEqual([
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
  expect(update?.logs).toMatchObject([{ vertex: 'sha256:1', stream: 2 }]);
  // Ending a step completes its open transfers.
  expect(update?.statuses?.map(({ completed }) => completed !== undefined)).toEqual([false, true]);
});

test('applies backpressure for a slow reader, but not after it disconnects', async () => {
  const progress = createProgress();
  const disconnect = new AbortController();
  const reading = progress.read(disconnect.signal);
  const first = reading.next();
  const step = progress.begin('noisy');
  await first;
  for (let line = 0; line < 3_000; line += 1) {
    step.log('stdout', 'line\n');
  }
  let isUnblocked = false;
  const waiting = progress.drained().then(() => (isUnblocked = true));
  await new Promise((resolve) => setImmediate(resolve));
  expect(isUnblocked).toBe(false);
  disconnect.abort();
  await waiting;
  expect(isUnblocked).toBe(true);
});

test('drops output but not steps when there is no reader', async () => {
  const progress = createProgress();
  const step = progress.begin('noisy');
  for (let line = 0; line < 10_000; line += 1) {
    step.log('stdout', 'line\n');
  }
  step.end();
  progress.close();
  await progress.drained();
  const [update] = await readAll(progress);
  expect(update?.logs?.length).toBeLessThan(2_100);
  expect(update?.vertexes).toHaveLength(3);
});
