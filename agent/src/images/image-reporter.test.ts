import { processTimers } from '@skep/io/timers';
import { type ImageReport, type NodeImage } from '@skep/wire';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { ImageReporter } from './image-reporter.ts';

let images: NodeImage[];
let sent: ImageReport[];
let reporter: ImageReporter;

const anImage = (id: string): NodeImage => ({
  id,
  manifest: id,
  names: [],
  digests: [],
  platform: 'linux/amd64',
  sizeBytes: 1,
});

beforeEach(() => {
  vi.useFakeTimers();
  images = [anImage('a')];
  sent = [];
  reporter = new ImageReporter({
    images: () => [...images],
    port: () => 7946,
    send: (report) => sent.push(report),
    timers: processTimers,
    nowMs: () => Date.now(),
  });
});
afterEach(() => {
  vi.useRealTimers();
});

test('reports at once on connect, and batches later changes', async () => {
  reporter.connected();
  expect(sent).toEqual([{ t: 'images', port: 7946, images }]);
  images.push(anImage('built'));
  reporter.changed();
  const onFlushed = vi.fn();
  void reporter.flushed().then(onFlushed);
  await vi.advanceTimersByTimeAsync(90);
  expect([sent.length, onFlushed.mock.calls.length]).toEqual([1, 0]);
  await vi.advanceTimersByTimeAsync(10);
  expect([sent.length, onFlushed.mock.calls.length]).toEqual([2, 1]);
  for (let step = 0; step < 300; step += 1) {
    images.push(anImage(String(step)));
    reporter.changed();
    await vi.advanceTimersByTimeAsync(100);
  }
  // Over 30 seconds.
  expect(sent.length).toBeLessThan(22);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(sent.at(-1)?.images).toEqual(images);
  const before = sent.length;
  reporter.changed();
  // Nothing has changed.
  expect(sent).toHaveLength(before);
  reporter.connected();
  expect(sent).toHaveLength(before + 1);
});

test('reports a retagged name at once', () => {
  reporter.connected();
  const names = ['docker.io/library/app:latest'];
  for (const id of ['b', 'c']) {
    images = [anImage('a'), { ...anImage(id), names }];
    reporter.changed();
    expect(sent.at(-1)?.images.at(-1)?.id).toBe(id);
  }
  reporter.changed();
  expect(sent).toHaveLength(3);
});

test('reports at once that a local name was pushed or removed, because the leader would pin it', () => {
  const local = { ...anImage('b'), names: ['example.com/app:1'] };
  const pushed = { ...local, digests: ['example.com/app@sha256:1'] };
  reporter.connected();
  for (const next of [[local], [], [local], [pushed]]) {
    images = next;
    reporter.changed();
    expect(sent.at(-1)?.images).toEqual(next);
  }
  // A registry serves the name either way, so its removal is batched.
  images = [];
  reporter.changed();
  expect(sent.at(-1)?.images).toEqual([pushed]);
});

test('sends nothing while disconnected', async () => {
  reporter.changed();
  reporter.connected();
  reporter.disconnected();
  reporter.changed();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(sent).toHaveLength(1);
});
