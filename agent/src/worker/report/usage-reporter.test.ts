import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { globalTimers } from '@skep/kernel/testing';
import { TASK_METRICS, unpackMetrics, type TaskMetrics, type UsageReport } from '@skep/wire';

import { UsageReporter } from './usage-reporter.ts';

let sent: UsageReport[];
let running: Map<string, TaskMetrics>;
let hostUsage: () => Promise<Record<string, number>>;
let reporter: UsageReporter;

beforeEach(() => {
  vi.useFakeTimers();
  sent = [];
  running = new Map();
  hostUsage = () => Promise.resolve({ cpus: 2 });
  reporter = new UsageReporter({
    engine: { containers: { usage: (id) => running.get(id) }, hostUsage: () => hostUsage() },
    log: pino({ level: 'silent' }),
    containers: () => [
      { taskId: 'not-created', containerId: undefined },
      { taskId: 'ended', containerId: 'gone' },
      ...[...running.keys()].map((containerId) => ({ taskId: `task-${containerId}`, containerId })),
    ],
    proxy: {
      metrics: () => Promise.resolve(new Map()),
      takeLatency: () => Promise.resolve(new Map([['web', [1]]])),
    },
    send: (report) => sent.push(report),
    random: () => 0.5,
    timers: globalTimers,
  });
});

afterEach(() => {
  reporter.stop();
  vi.useRealTimers();
});

test('sends nothing until started, then reports at the requested interval', async () => {
  await vi.advanceTimersByTimeAsync(60_000);
  expect(sent).toHaveLength(0);
  reporter.start(10_000);
  await vi.advanceTimersByTimeAsync(500);
  expect(sent).toHaveLength(1);
  // Rates need a second report soon.
  await vi.advanceTimersByTimeAsync(2_000);
  expect(sent).toHaveLength(2);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(sent).toHaveLength(5);
  reporter.start(30_000);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(sent).toHaveLength(7);
  reporter.stop();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(sent).toHaveLength(7);
});

test('reports all running containers', async () => {
  for (let index = 0; index < 25; index += 1) {
    running.set(String(index), { pids: index });
  }
  reporter.start(10_000);
  await vi.advanceTimersByTimeAsync(600);
  const { taskIds, tasks } = sent[0]!;
  expect(taskIds).toHaveLength(25);
  expect(taskIds[24]).toBe('task-24');
  expect(unpackMetrics(TASK_METRICS, tasks, { index: 24, count: 25 })).toEqual({ pids: 24 });
});

test('continues after a failure, and drops a measurement from an earlier session', async () => {
  const host = vi.fn(() => Promise.reject(new Error('no /proc')));
  hostUsage = host;
  reporter.start(10_000);
  await vi.advanceTimersByTimeAsync(600);
  expect(host).toHaveBeenCalledOnce();
  let resolveUsage: (figures: Record<string, number>) => void = () => undefined;
  hostUsage = () =>
    new Promise((resolve) => {
      resolveUsage = resolve;
    });
  await vi.advanceTimersByTimeAsync(2_000);
  reporter.stop();
  reporter.start(10_000);
  resolveUsage({ cpus: 1 });
  await vi.advanceTimersByTimeAsync(0);
  expect(sent).toHaveLength(0);
});

test('reports the latency histograms', async () => {
  reporter.start(10_000);
  await vi.advanceTimersByTimeAsync(500);
  expect(sent.map((report) => report.latency)).toEqual([[['web', [1]]]]);
});
