import { expect, test } from 'vitest';

import { OpenStream } from './open-stream.ts';

test('credit wakes the writers of both stdout and stderr', async () => {
  const stream = new OpenStream(1, () => undefined);
  const bytes = 1024 * 1024;
  let done = 0;
  for (const channel of ['stdout', 'stderr'] as const) {
    void stream.write({ channel }, bytes).then(() => (done += 1));
  }
  stream.receive({ t: 'stream', streamId: 1, credit: 2 * bytes });
  await expect.poll(() => done).toBe(2);
});
