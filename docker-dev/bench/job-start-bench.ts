import { setTimeout as sleep } from 'node:timers/promises';

import { errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';
import type { Task } from '@skep/model';

import type { Lab } from '../lab/lab.ts';
import { mustCall } from '../lab/local-api.ts';
import { cpuMs } from './process-cpu.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Benchmarks hourly jobs with real containers: the time from a tick to the running task, and the leader's CPU usage. */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly schedules: number;
  readonly ticks: number;
};
const MINUTE_MS = 60_000;
/** The part of each minute in which no job runs. */
const IDLE = { fromMs: 15_000, untilMs: 55_000 };

async function createJobs(socket: string, image: string): Promise<void> {
  for (let index = 0; index < flags.schedules; index += 1) {
    const spec = {
      name: `job-${String(index)}`,
      labels: { 'skep.schedule': `${String(index % 60)} * * * *` },
      mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
      task: { container: { image, command: ['sleep', '2'] } },
    };
    await mustCall(socket, { method: 'POST', path: '/api/v1/services', body: spec });
  }
}

/** Returns the start latency of each job that was due at a tick. */
function latenciesOf(socket: string, tickMs: number): Promise<number[]> {
  const minute = new Date(tickMs).getUTCMinutes();
  const due = Array.from({ length: flags.schedules }, (_, index) => index).filter(
    (index) => index % 60 === minute,
  );
  return Promise.all(
    due.map(async (index) => {
      const path = `/api/v1/tasks?service=job-${String(index)}`;
      const { items } = (await mustCall(socket, { method: 'GET', path })) as { items: Task[] };
      const startedAtMs = items.find(({ createdAtMs }) => createdAtMs >= tickMs)?.startedAtMs;
      if (startedAtMs === undefined) {
        throw new Error(`job-${String(index)} did not start`);
      }
      return startedAtMs - tickMs;
    }),
  );
}

async function measure(lab: Lab): Promise<BenchFigure[]> {
  const { paths, manager } = lab.host('h1');
  await createJobs(paths.apiSocket, (await lab.status()).sampleImage);
  const firstTickMs = Math.ceil(Date.now() / MINUTE_MS) * MINUTE_MS;
  const latencies: number[] = [];
  const cpuShares: number[] = [];
  // The first tick pulls the image, and is not measured.
  for (let tick = 1; tick <= flags.ticks; tick += 1) {
    const tickMs = firstTickMs + tick * MINUTE_MS;
    await sleep(tickMs + IDLE.fromMs - Date.now());
    const beforeMs = cpuMs(manager?.pid);
    await sleep(IDLE.untilMs - IDLE.fromMs);
    cpuShares.push((cpuMs(manager?.pid) - beforeMs) / (IDLE.untilMs - IDLE.fromMs));
    latencies.push(...(await latenciesOf(paths.apiSocket, tickMs)));
  }
  return [
    { work: 'tick to running task, median', unit: 'ms', value: median(latencies) },
    { work: 'tick to running task, slowest', unit: 'ms', value: Math.max(...latencies), goal: '1000 ms' },
    { work: 'CPU usage of the idle leader', unit: '%', value: 100 * median(cpuShares), goal: '3 %' },
  ];
}

try {
  const table = await withTemporaryLab({ hosts: 2, managers: 1, isBare: false }, 'job-start', measure);
  console.log(flags.json ? JSON.stringify({ table }) : figureTable(table));
} catch (error) {
  console.error(`job-start: ${errorMessage(error)}`);
  process.exitCode = 1;
}
