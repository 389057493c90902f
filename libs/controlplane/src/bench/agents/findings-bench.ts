import { sleep } from '@skep/io/timers';
import { benchOptions, type BenchFigure } from '@skep/kernel/testing';
import { STACK_LABEL, type ServiceSpec } from '@skep/model';
import { createService } from '@skep/orchestrator/features/services/service';

import { HealthMonitor } from '../../features/health/health-monitor.ts';
import { evaluateConditions } from '../../features/notifications/conditions.ts';
import { BenchRun, until } from './bench-run.ts';
import { threadCpuMs } from './thread-cpu.ts';

/** Measures the checks and the alert conditions on a leader with simulated agents. */
const flags = benchOptions() as { readonly json: boolean; readonly seconds: number };

const AGENTS = 500;
const STACKS = 200;
const SERVICES_PER_STACK = 5;
const REPLICAS = 20;

/** Every task has a memory limit, and every stack a domain. */
function specOf(stack: string, index: number, constraints: string[] = []): ServiceSpec {
  const resources = { limits: { memoryBytes: 2 ** 30 } };
  return {
    name: `${stack}_${String(index)}`,
    labels: { [STACK_LABEL]: stack, ...(index === 0 && { 'skep.domain': `${stack}.example.com` }) },
    mode: { type: 'replicated', replicas: REPLICAS },
    task: { container: { image: 'sample:1' }, resources, placement: { constraints } },
  };
}

const run = new BenchRun(AGENTS);
const { core } = run;
const monitor = new HealthMonitor({
  clock: { nowMs: () => Date.now(), monotonicMs: () => performance.now() },
  view: (fn) => fn(core.view),
  observe: () => ({ isLeader: true, usage: core.dispatcher.usage }),
});

/** Returns the percentage of a core that `work` uses when it runs at this interval. */
async function cpuPercent(intervalMs: number, work: () => unknown): Promise<number> {
  const startMs = performance.now();
  let cpuMs = 0;
  while (performance.now() - startMs < flags.seconds * 1000) {
    await sleep(intervalMs);
    cpuMs -= threadCpuMs();
    work();
    cpuMs += threadCpuMs();
  }
  return (100 * cpuMs) / (performance.now() - startMs);
}

/** The change comes just after an evaluation, which is the worst case. */
async function delayMs(): Promise<number> {
  await sleep(2000);
  monitor.report();
  const startMs = performance.now();
  await core.change((tx) => createService(tx, specOf('late', 1, ['node.labels.missing==true']), core));
  await until(
    () => monitor.report().findings.some(({ reason }) => reason.code === 'service.unplaced'),
    'the finding',
  );
  return performance.now() - startMs;
}

await run.begin();
run.order({ op: 'connect', from: 0, to: AGENTS });
await until(() => run.welcomed === AGENTS, 'the agents to connect');
for (let stack = 0; stack < STACKS; stack += 1) {
  const specs = Array.from({ length: SERVICES_PER_STACK }, (_, index) =>
    specOf(`app${String(stack)}`, index),
  );
  await Promise.all(specs.map((spec) => run.run(spec, REPLICAS)));
}
monitor.report();
const idle = await cpuPercent(10_000, () => evaluateConditions(core.view, monitor.report(), [], Date.now()));
const table: BenchFigure[] = [
  { work: 'findings: CPU of the idle leader', unit: '%', value: idle },
  {
    work: 'findings: CPU with constant readers',
    unit: '%',
    value: await cpuPercent(100, () => monitor.report()),
  },
  { work: 'findings: from a change to its finding', unit: 'ms', value: await delayMs() },
];
await run.end();
process.stdout.write(
  flags.json
    ? `${JSON.stringify({ table })}\n`
    : table.map(({ work, value, unit }) => `${work}: ${value.toFixed(2)} ${unit}\n`).join(''),
);
