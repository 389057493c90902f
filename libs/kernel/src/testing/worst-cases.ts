import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';

import { testSize } from './test-size.ts';

/** An input that is built to make a parser use as much memory or time as possible. */
export interface WorstCase {
  /** Generates and parses the input. Returns or throws the error, or returns a summary of the result. */
  readonly run: () => string | Promise<string>;
  readonly expected: RegExp;
  /** The case takes seconds, so only a soak run includes it. */
  readonly isSlow?: true;
}

/** As in the Compose worker. */
const HEAP_MIB = 384;
/** CPU time does not depend on other load. Without their limits, the cases take minutes or more. */
const CPU_SECONDS = { gate: 60, soak: 240 };

const SCRIPT = `
import { writeSync } from 'node:fs';
const [url, ...names] = process.argv.slice(1);
const { WORST_CASES } = await import(url);
for (const name of names) {
  const outcome = await Promise.try(WORST_CASES[name].run).catch(
    (error) => (error.name === 'SwarmError' ? error.message : 'unexpected ' + error.name),
  );
  writeSync(1, JSON.stringify([name, outcome.slice(0, 500)]) + '\\n');
}`;

/**
 * Runs the cases of a module, which exports them as `WORST_CASES`, in a process with limited memory and CPU time.
 * Returns a description of each case that has failed.
 */
export async function runWorstCases(url: URL, cases: Readonly<Record<string, WorstCase>>): Promise<string[]> {
  const includesSlow = testSize({ gate: false, soak: true });
  const selected = Object.entries(cases).filter(([, { isSlow = false }]) => includesSlow || !isSlow);
  const limits = [`--cpu=${String(testSize(CPU_SECONDS))}`, '--core=0'];
  const node = [process.execPath, `--max-old-space-size=${String(HEAP_MIB)}`, '--input-type=module'];
  const names = selected.map(([name]) => name);
  const child = spawn('prlimit', [...limits, ...node, '-e', SCRIPT, url.href, ...names]);
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  const lines = stdout.split('\n').filter((line) => line !== '');
  const outcomes = new Map(lines.map((line) => JSON.parse(line) as [string, string]));
  const failures = selected.flatMap(([name, { expected }]) => {
    const outcome = outcomes.get(name);
    return outcome === undefined || expected.test(outcome) ? [] : `${name}: ${outcome}`;
  });
  const last = names.find((name) => !outcomes.has(name));
  const cause = `${child.signalCode ?? String(child.exitCode)} ${stderr.slice(0, 1000)}`;
  return last === undefined ? failures : [...failures, `${last}: the process ended with ${cause}`];
}

/** Generates a text with one line for each index. */
export const repeatLines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('');
