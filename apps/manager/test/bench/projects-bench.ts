// npm run bench -- projects: the cost of filtering lists and the state stream by project.
import { fork, type ChildProcess } from 'node:child_process';

import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';
import { register } from 'tsx/esm/api';

import type { WorkName } from './project-reads.ts';

const WORKS: readonly { name: WorkName; title: string; runsFactor: number }[] = [
  // It takes a few milliseconds, so it needs more runs for a stable median.
  { name: 'services', title: 'list 1,000 services', runsFactor: 10 },
  { name: 'tasks', title: 'list 10,000 of 20,000 tasks', runsFactor: 1 },
  { name: 'snapshot', title: 'stream: snapshot of 20,000 tasks', runsFactor: 1 },
  { name: 'deltas', title: 'stream: 1,000 changes to 10 clients', runsFactor: 1 },
];

async function serve(hasProjects: boolean): Promise<void> {
  // Node cannot load the decorators of the API server.
  register({ tsconfig: new URL('../../tsconfig.json', import.meta.url).pathname });
  const { startReader } = await import('./project-reads.ts');
  const measure = await startReader(hasProjects);
  process.on('message', (name: WorkName) => void measure(name).then((cpuMs) => process.send?.(cpuMs)));
  process.on('disconnect', () => process.exit());
  process.send?.(0);
}

function replyOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve) => child.once('message', resolve));
}

/** Each cluster has its own process. In a shared one, the heap and the compiled code of one would affect the other. */
async function compare(runs: number): Promise<BenchFigure[]> {
  const children = ['plain', 'projects'].map((kind) =>
    fork(import.meta.filename, [kind]).on('exit', (code) => {
      if (code !== 0) {
        throw new Error(`the process of the ${kind} cluster failed`);
      }
    }),
  );
  await Promise.all(children.map(replyOf));
  const table: BenchFigure[] = [];
  for (const { name, title, runsFactor } of WORKS) {
    const sides = children.map((child) => ({ child, times: [] as number[] }));
    for (let run = 0; run < runs * runsFactor; run += 1) {
      // The second of two runs is slower, so the order alternates.
      for (const { child, times } of run % 2 === 0 ? sides : sides.toReversed()) {
        child.send(name);
        times.push(await replyOf(child));
      }
    }
    const [plainMs = 0, projectsMs = 0] = sides.map(({ times }) => median(times));
    table.push(
      { work: `${title}, without projects`, unit: 'ms', value: plainMs },
      { work: `${title}, with 200 projects`, unit: 'ms', value: projectsMs },
      { work: `${title}, overhead`, unit: '%', value: (projectsMs / plainMs - 1) * 100 },
    );
  }
  children.forEach((child) => child.disconnect());
  return table;
}

const side = process.argv[2];
if (side === undefined) {
  const { json, runs } = benchOptions() as { readonly json?: boolean; readonly runs: number };
  const table = await compare(runs);
  process.stdout.write(`${json === true ? JSON.stringify({ table }) : figureTable(table)}\n`);
} else {
  await serve(side === 'projects');
}
