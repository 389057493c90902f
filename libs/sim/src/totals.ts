import type { World, WorldRun } from './run-world.ts';

/** Figures that the summary describes itself. It lists all others by name. */
const COMMON_FIGURES: ReadonlySet<string> = new Set([
  'simulatedMs',
  'convergedAfterMs',
  'committed',
  'leaders',
  'crashes',
  'repairs',
  'corruptLogs',
]);

/** Aggregates the statistics of many runs of one world. */
export class Totals {
  readonly #world: World;
  readonly #startedMs = performance.now();
  readonly #sums = new Map<string, number>();
  #runCount = 0;
  #failureCount = 0;
  #slowestMs = 0;
  #slowestSeed = 0;

  constructor(world: World) {
    this.#world = world;
  }

  add({ seed, figures, failure }: WorldRun): void {
    this.#runCount += 1;
    if (failure !== undefined) {
      this.#failureCount += 1;
      return;
    }
    for (const [name, value] of Object.entries(figures)) {
      this.#sums.set(name, (this.#sums.get(name) ?? 0) + value);
    }
    const convergedMs = figures['convergedAfterMs'] ?? 0;
    if (convergedMs > this.#slowestMs) {
      this.#slowestMs = convergedMs;
      this.#slowestSeed = seed;
    }
  }

  /** A human-readable summary. */
  get text(): string {
    const sum = (name: string): string => String(this.#sums.get(name) ?? 0);
    const hours = ((this.#sums.get('simulatedMs') ?? 0) / 3_600_000).toFixed(1);
    const seconds = ((performance.now() - this.#startedMs) / 1000).toFixed(1);
    const counters = [...this.#sums.keys()]
      .filter((name) => !COMMON_FIGURES.has(name))
      .map((name) => `${sum(name)} ${name}, `)
      .join('');
    return (
      `${this.#world}: ${String(this.#runCount)} seeds, ${String(this.#failureCount)} failed; ` +
      `${hours} hours simulated in ${seconds} s, ${sum('committed')} entries committed, ${counters}` +
      `${sum('leaders')} leaders, ${sum('crashes')} crashes, ${sum('repairs')} torn logs repaired, ` +
      `${sum('corruptLogs')} corrupt logs rejected; slowest convergence ${String(this.#slowestMs)} ms ` +
      `(seed ${String(this.#slowestSeed)})`
    );
  }
}
