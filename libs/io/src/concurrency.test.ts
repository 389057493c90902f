import { setImmediate as nextTick } from 'node:timers/promises';

import { expect, test } from 'vitest';

import { KeyedMutex, Mutex, limitConcurrency } from './concurrency.ts';

/** Jobs that record their start, and run until the test finishes them. */
class Jobs {
  started = '';
  readonly #running = new Map<string, PromiseWithResolvers<undefined>>();

  job(name: string): () => Promise<undefined> {
    return () => {
      const result = Promise.withResolvers<undefined>();
      this.started += name;
      this.#running.set(name, result);
      return result.promise;
    };
  }

  async finish(name: string): Promise<void> {
    await nextTick();
    this.#running.get(name)!.resolve(undefined);
    await nextTick();
  }
}

test('limitConcurrency starts waiting work in order, ahead of a new caller', async () => {
  const jobs = new Jobs();
  const limit = limitConcurrency(2);
  void limit(jobs.job('a')).then(() => limit(jobs.job('e')));
  ['b', 'c', 'd'].forEach((name) => void limit(jobs.job(name)));
  expect(jobs.started).toBe('ab');
  await jobs.finish('a');
  expect(jobs.started).toBe('abc');
  await jobs.finish('c');
  expect(jobs.started).toBe('abcd');
  await jobs.finish('b');
  expect(jobs.started).toBe('abcde');
});

test('a failure releases the slot', async () => {
  const [mutex, keyed] = [new Mutex(), new KeyedMutex()];
  type Work = () => Promise<number>;
  for (const run of [
    limitConcurrency(1),
    (work: Work) => mutex.run(work),
    (work: Work) => keyed.run('k', work),
  ]) {
    await expect(run(() => Promise.reject(new Error('broken')))).rejects.toThrow('broken');
    expect(await run(() => Promise.resolve(7))).toBe(7);
  }
});

test('a mutex starts work asynchronously, one at a time, and is idle after the last', async () => {
  const jobs = new Jobs();
  const mutex = new Mutex();
  ['a', 'b'].forEach((name) => void mutex.run(jobs.job(name)));
  void mutex.idle().then(jobs.job('.'));
  expect(jobs.started).toBe('');
  await jobs.finish('a');
  expect(jobs.started).toBe('ab');
  await jobs.finish('b');
  expect(jobs.started).toBe('ab.');
});

test('a keyed mutex holds a key while work is queued for it, and does not block other keys', async () => {
  const jobs = new Jobs();
  const mutex = new KeyedMutex();
  ['a', 'b'].forEach((name) => void mutex.run('one', jobs.job(name)));
  await jobs.finish('a');
  void mutex.run('one', jobs.job('c'));
  void mutex.run('two', jobs.job('x'));
  await nextTick();
  expect(jobs.started).toBe('abx');
  await jobs.finish('b');
  expect(jobs.started).toBe('abxc');
});
