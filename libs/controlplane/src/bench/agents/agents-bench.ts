import { benchOptions, type BenchFigure } from '@skep/kernel/testing';
import type { ServiceSpec } from '@skep/model';
import { updateService } from '@skep/orchestrator/control/service';

import { BenchRun, until, type Step } from './bench-run.ts';

/**
 * Measures the main-thread CPU time and bytes sent of one manager with many agents, at the requested size and at a
 * tenth of it. The agents are simulated in a worker thread.
 */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly scale: number;
  readonly 'only-full': boolean;
  readonly seconds: number;
};

const SIZE = { agents: 1000, replicas: 20_000, updated: 1000, lost: 50 } as const;
type Size = Record<keyof typeof SIZE, number>;

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

function specOf(name: string, replicas: number, forceUpdate = 0): ServiceSpec {
  return {
    name,
    mode: { type: 'replicated', replicas },
    task: {
      container: { image: 'sample:1', env: ['A=1', 'B=2'] },
      resources: { reservations: { memoryBytes: 2 ** 24 } },
      forceUpdate,
    },
    update: { parallelism: 0, order: 'stop-first' },
  };
}

/** The steady state: heartbeats and usage reports from all agents, and one task failure and replacement per second. */
async function runSteadyState(run: BenchRun, seconds: number): Promise<void> {
  for (let second = 1; second <= seconds; second += 1) {
    run.order({ op: 'fail', node: (second * 7) % run.nodeIds.length });
    await pause(1000);
  }
}

async function loseAgents(run: BenchRun, count: number, big: string, replicas: number): Promise<void> {
  const { core } = run;
  const lost = run.nodeIds.slice(0, count);
  run.order({ op: 'lose', from: 0, to: count });
  await until(
    () => lost.every((id) => core.view.get('node', id)?.status.state === 'down'),
    'they are called down',
  );
  const isDrained = (id: string): boolean =>
    core.view.tasksByNode(id).every(({ desiredState }) => desiredState !== 'running');
  await until(() => lost.every(isDrained) && run.runningOf(big) >= replicas, 'their tasks run elsewhere');
}

/** Runs all steps with one manager and its agents. */
async function measure(size: Size, steadySeconds: number): Promise<Step[]> {
  const run = new BenchRun(size.agents);
  const { core } = run;
  await run.begin();
  await run.step('agents connect', async () => {
    run.order({ op: 'connect', from: 0, to: size.agents });
    await until(() => run.welcomed === size.agents, 'all know what to do');
    await pause(500);
  });
  let big = '';
  await run.step(`${String(size.replicas)} replicas run`, async () => {
    big = await run.run(specOf('big', size.replicas), size.replicas);
  });
  // Waits for the last start reports and the first usage reports.
  await pause(3000);
  const steady = await run.step('steady state', () => runSteadyState(run, steadySeconds));
  run.steadyShare = steady.cpuMs / steady.wallMs;
  let web = '';
  await run.step(`another service of ${String(size.updated)}`, async () => {
    web = await run.run(specOf('web', size.updated), size.updated);
  });
  await run.step(`forced update of ${String(size.updated)}`, async () => {
    await core.change((tx) => updateService(tx, { service: web, spec: specOf('web', size.updated, 1) }));
    await until(() => run.runningOf(web) === size.updated, 'all are new');
  });
  const more = size.replicas + 1;
  await run.step('one more replica', async () => {
    await core.change((tx) => updateService(tx, { service: big, spec: specOf('big', more) }));
    await until(() => run.runningOf(big) >= more, 'one more runs');
  });
  await run.step(`${String(size.lost)} agents lost`, () => loseAgents(run, size.lost, big, more));
  await run.step(`${String(size.lost)} agents back`, async () => {
    const expected = run.welcomed + size.lost;
    run.order({ op: 'connect', from: 0, to: size.lost });
    await until(() => run.welcomed === expected, 'they are back');
    await pause(1000);
  });
  await run.end();
  return run.steps;
}

function scaled(scale: number): Size {
  const of = (count: number): number => Math.max(1, Math.round(count * scale));
  return {
    agents: of(SIZE.agents),
    replicas: of(SIZE.replicas),
    updated: of(SIZE.updated),
    lost: of(SIZE.lost),
  };
}

interface Result {
  readonly size: Size;
  readonly steps: readonly Step[];
}

function table({ size, steps }: Result): string {
  const cells = (texts: readonly string[]): string => texts.map((text) => text.padStart(13)).join('');
  const head = cells(['CPU ms', 'KiB sent', 'frames', 'log entries', 'longest turn']);
  const rows = steps.map(({ step, cpuMs, wallMs, ...row }) => {
    const isSteady = step === 'steady state';
    const figures = cells([
      isSteady ? `${((100 * cpuMs) / wallMs).toFixed(1)} %` : String(Math.round(cpuMs)),
      String(Math.round(row.sentBytes / 1024)),
      String(row.sentFrames),
      String(row.entries),
      `${String(Math.round(row.longestTurnMs))} ms`,
    ]);
    return `  ${step.padEnd(30)}${figures}`;
  });
  return `${[`${String(size.agents)} agents`.padEnd(32) + head, ...rows].join('\n')}\n`;
}

function figuresOf({ size, steps }: Result): BenchFigure[] {
  return steps.map(({ step, cpuMs, wallMs }) => {
    const work = `a manager's CPU, ${String(size.agents)} agents: ${step}`;
    return step === 'steady state'
      ? { work, unit: '%', value: (100 * cpuMs) / wallMs }
      : { work, unit: 'ms', value: cpuMs };
  });
}

const { scale } = flags;
const results: Result[] = [];
for (const factor of flags['only-full'] ? [scale] : [scale / 10, scale]) {
  const size = scaled(factor);
  process.stderr.write(`${String(size.agents)} agents, ${String(size.replicas)} tasks\n`);
  results.push({ size, steps: await measure(size, flags.seconds) });
  globalThis.gc?.();
}
process.stdout.write(
  flags.json
    ? `${JSON.stringify({ results, table: results.flatMap(figuresOf) })}\n`
    : results.map(table).join(''),
);
