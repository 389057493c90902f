import { sleep } from '@skep/io/timers';
import { benchOptions, type BenchFigure } from '@skep/kernel/testing';
import type { ServiceSpec } from '@skep/model';
import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';
import { createService, updateService } from '@skep/orchestrator/features/services/service';

import { BenchRun, until } from './bench-run.ts';
import { threadCpuMs } from './thread-cpu.ts';

/** Measures a leader with many scheduled jobs: its CPU usage between ticks, and the start latency when all are due at once. */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly schedules: number;
  readonly seconds: number;
};

const AGENTS = 20;
const BATCH_SIZE = 100;
const TICKS = 3;
const INTERVAL_S = 5;

function specOf(index: number, cron: string): ServiceSpec {
  return {
    name: `job${String(index)}`,
    // The simulated tasks never exit, so each tick also stops the previous run.
    labels: {
      [SCHEDULE_LABELS.cron]: cron,
      [SCHEDULE_LABELS.timeZone]: 'Europe/Paris',
      [SCHEDULE_LABELS.concurrency]: 'replace',
    },
    mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
    task: { container: { image: 'sample:1' } },
  };
}

const run = new BenchRun(AGENTS);
const { core } = run;

async function setAll(cron: string): Promise<void> {
  for (let first = 0; first < flags.schedules; first += BATCH_SIZE) {
    await core.change((tx) => {
      for (let index = first; index < Math.min(first + BATCH_SIZE, flags.schedules); index += 1) {
        const spec = specOf(index, cron);
        if (tx.byName('service', spec.name) === undefined) {
          createService(tx, spec, core);
        } else {
          updateService(tx, { service: spec.name, spec });
        }
      }
    });
  }
}

/** The time from each tick until the task of its run is committed with a node. */
const latenciesMs: number[] = [];
core.replica.store.onApplied(({ events }) => {
  for (const event of events) {
    if (event.kind === 'task' && event.new?.nodeId !== undefined && event.old?.nodeId === undefined) {
      const { serviceId, jobIteration } = event.new;
      const runs = core.view.get('service', serviceId)?.schedule?.runs;
      latenciesMs.push(Date.now() - (runs?.find(({ number }) => number === jobIteration)?.tickMs ?? 0));
    }
  }
});

await run.begin();
run.order({ op: 'connect', from: 0, to: AGENTS });
await until(() => run.welcomed === AGENTS, 'the agents to connect');
await setAll('0 0 29 2 *');
await sleep(1000);
const before = { cpuMs: threadCpuMs(), wallMs: performance.now() };
await sleep(flags.seconds * 1000);
const idle = { cpuMs: threadCpuMs() - before.cpuMs, wallMs: performance.now() - before.wallMs };
// Changes the schedules just after a tick, so that all jobs have the same first one.
await sleep(INTERVAL_S * 1000 - (Date.now() % (INTERVAL_S * 1000)));
await setAll(`*/${String(INTERVAL_S)} * * * * *`);
await until(() => latenciesMs.length >= TICKS * flags.schedules, 'all runs to start');
await run.end();

const sorted = latenciesMs.toSorted((a, b) => a - b);
const title = `${String(flags.schedules)} schedules`;
const table: BenchFigure[] = [
  { work: `${title}: CPU of the idle leader`, unit: '%', value: (100 * idle.cpuMs) / idle.wallMs },
  {
    work: `${title}: tick to assigned task, median`,
    unit: 'ms',
    value: sorted[Math.floor(sorted.length / 2)] ?? 0,
  },
  { work: `${title}: tick to assigned task, slowest`, unit: 'ms', value: sorted.at(-1) ?? 0 },
];
process.stdout.write(
  flags.json
    ? `${JSON.stringify({ table })}\n`
    : table.map(({ work, value, unit }) => `${work}: ${value.toFixed(1)} ${unit}\n`).join(''),
);
