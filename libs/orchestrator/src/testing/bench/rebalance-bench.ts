import { benchOptions, figureTable, type BenchFigure } from '@skep/kernel/testing';
import type { Placement } from '@skep/model';

import { planRebalance } from '../../features/rebalance/plan.ts';
import { populate } from '../populate.ts';
import { aSpec } from '../test-store.ts';

/** Measures the CPU time of one plan for 500 nodes and 10,000 tasks. */
const NODES = 500;
const TASKS = 10_000;
const ROUNDS = 3;

const flags = benchOptions() as { readonly json: boolean };

function measure(work: string, replicas: number, emptyNodes: number, placement: Placement = {}): BenchFigure {
  const specs = Array.from({ length: TASKS / replicas }, (_, index) =>
    aSpec(`s${String(index)}`, {
      mode: { type: 'replicated', replicas },
      task: { container: { image: 'sample' }, placement },
    }),
  );
  let next = 0;
  const { view } = populate(NODES, specs, () => (next += 1) % (NODES - emptyNodes));
  const timesMs = Array.from({ length: ROUNDS }, () => {
    const start = process.cpuUsage();
    planRebalance(view);
    const { user, system } = process.cpuUsage(start);
    return Math.round((user + system) / 1000);
  });
  return { work, unit: 'ms', value: timesMs.sort((a, b) => a - b)[1] ?? 0 };
}

const table = [
  measure('plan: balanced, 10 replicas each', 10, 0),
  measure('plan: 10 empty nodes, 10 replicas each', 10, 10),
  measure('plan: 10 empty nodes, 1 replica each', 1, 10),
  measure('plan: 250 empty nodes, 100 replicas each', 100, 250),
  measure('plan: 10 empty nodes, spread over zones', 10, 10, {
    preferences: [{ spread: 'node.labels.zone' }],
  }),
  measure('plan: 10 empty nodes that no task may use', 1, 10, { constraints: ['node.labels.zone==absent'] }),
];
process.stdout.write(`${flags.json ? JSON.stringify({ table }) : figureTable(table)}\n`);
