import { spawn } from 'node:child_process';
import { join } from 'node:path';

import { errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, type BenchFigure } from '@skep/kernel/testing';

/** `npm run bench -- all [name...]`: runs benchmarks sequentially and prints their results in one table. */

/** The part of the `--json` output that all benchmarks share. */
interface Report {
  readonly table: readonly BenchFigure[];
}

async function runBenchmark(name: string): Promise<Report> {
  const script = join(import.meta.dirname, 'bench.mjs');
  const child = spawn(process.execPath, [script, name, '--json'], { stdio: ['ignore', 'pipe', 'inherit'] });
  const chunks: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
  const code = await new Promise<number | null>((resolve) => child.once('close', resolve));
  const lines = Buffer.concat(chunks).toString().trim().split('\n');
  if (code !== 0) {
    throw new Error(`exited with code ${String(code)}`);
  }
  return JSON.parse(lines.at(-1) ?? '') as Report;
}

const flags = benchOptions() as {
  readonly json: boolean;
  readonly names: readonly string[];
};
const figures: BenchFigure[] = [];
for (const name of flags.names) {
  process.stderr.write(`\n== ${name}\n`);
  try {
    figures.push(...(await runBenchmark(name)).table);
  } catch (error) {
    process.stderr.write(`${name}: ${errorMessage(error)}\n`);
    process.exitCode = 1;
  }
}
console.log(flags.json ? JSON.stringify({ table: figures }) : figureTable(figures));
