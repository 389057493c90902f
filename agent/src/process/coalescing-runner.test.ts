import { describe, expect, test } from 'vitest';

import { CoalescingRunner } from './coalescing-runner.ts';

/** A job whose passes finish on demand. Records the maximum concurrency. */
class Job {
  readonly pending: PromiseWithResolvers<void>[] = [];
  started = 0;
  running = 0;
  maxConcurrency = 0;

  readonly pass = new CoalescingRunner(async () => {
    this.started += 1;
    this.running += 1;
    this.maxConcurrency = Math.max(this.maxConcurrency, this.running);
    const completion = Promise.withResolvers<undefined>();
    this.pending.push(completion as PromiseWithResolvers<void>);
    try {
      await completion.promise;
    } finally {
      this.running -= 1;
    }
  }, 'it is closed');

  end(): void {
    this.pending.shift()?.resolve();
  }
}

describe('coalescing runner', () => {
  test('calls during a pass share the next one', async () => {
    const job = new Job();
    const first = job.pass.run();
    const others = [job.pass.run(), job.pass.run(), job.pass.run()];
    expect(job.started).toBe(1);
    job.end();
    await first;
    expect(job.started).toBe(2);
    job.end();
    await Promise.all(others);
    expect(job).toMatchObject({ started: 2, maxConcurrency: 1 });
  });

  test('a call in the tick in which a pass ends does not overlap the next pass', async () => {
    const job = new Job();
    const again = job.pass.run().then(() => job.pass.run());
    const waiting = job.pass.run();
    job.end();
    await Promise.resolve();
    await Promise.resolve();
    job.end();
    await waiting;
    job.end();
    await again;
    expect(job).toMatchObject({ started: 3, maxConcurrency: 1 });
  });

  test('a failed pass rejects only its own callers', async () => {
    const job = new Job();
    const first = job.pass.run();
    const second = job.pass.run();
    job.pending.shift()?.reject(new Error('refused'));
    await expect(first).rejects.toThrow('refused');
    job.end();
    await second;
    expect(job.started).toBe(2);
  });

  test('close waits for the running pass and cancels the next', async () => {
    const job = new Job();
    const first = job.pass.run();
    const second = job.pass.run();
    const cancelled = expect(second).rejects.toMatchObject({ code: 'cancelled', message: 'it is closed' });
    const closed = job.pass.close();
    job.end();
    await Promise.all([first, closed, cancelled]);
    await expect(job.pass.run()).rejects.toMatchObject({ code: 'cancelled' });
    expect(job.started).toBe(1);
  });
});
