/**
 * Returns the options of the running benchmark, with their defaults. `npm run bench` validates them against
 * `tools/bench/benchmarks.mjs` before it starts the entry file.
 */
export function benchOptions(): unknown {
  const options = process.env['SKEP_BENCH_OPTIONS'];
  if (options === undefined) {
    throw new Error('start this benchmark with: npm run bench -- <name>');
  }
  return JSON.parse(options);
}
