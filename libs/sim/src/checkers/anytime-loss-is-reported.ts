import { Violation } from '@skep/orchestrator/checkers';

/** A failover, as the cluster has reported it. */
export interface ReportedFailover {
  readonly service: string;
  readonly stateAtMs: number;
  /** The longest time of lost writes that the user has agreed to. */
  readonly lossMsMax: number;
}

/**
 * The checkers for replicated volumes. Each write of a service goes to all its volumes at once.
 *
 * - anytime_lossIsReported: a task starts with every write, except those after the time that a failover has reported.
 * - anytime_lossIsBounded: an automatic failover loses no more than the maximum lag and one lease.
 * - anytime_standbyIsConsistent: a task starts on volumes that are in the same state.
 * - anytime_divergedWritesAreKept: a write that a failover has lost stays on some disk.
 */
export class AnytimeLossIsReported {
  /** The time of each write, by its ID. */
  readonly #times: number[] = [];
  /** By service: the writes that its next task must find. */
  readonly #expected = new Map<string, number[]>();
  readonly #lost: number[] = [];

  get figures(): Record<string, number> {
    return { writes: this.#times.length, lostWrites: this.#lost.length };
  }

  acknowledge(service: string, nowMs: number): number {
    const write = this.#times.push(nowMs) - 1;
    const expected = this.#expected.get(service) ?? [];
    expected.push(write);
    this.#expected.set(service, expected);
    return write;
  }

  onFailover({ service, stateAtMs, lossMsMax }: ReportedFailover): void {
    const all = this.#expected.get(service) ?? [];
    const isLost = (write: number): boolean => (this.#times[write] ?? 0) >= stateAtMs;
    const lost = all.filter(isLost);
    const lossMs = (this.#times[lost.at(-1) ?? -1] ?? 0) - stateAtMs;
    if (lossMs > lossMsMax) {
      throw new Violation(
        'anytime_lossIsBounded',
        `${service} failed over and lost ${String(lossMs)} ms of writes`,
      );
    }
    this.#lost.push(...lost);
    this.#expected.set(
      service,
      all.filter((write) => !isLost(write)),
    );
  }

  onStarted(service: string, nodeId: string, volumes: readonly (readonly number[])[]): void {
    const held = new Set(volumes[0]);
    if (volumes.some(({ length }) => length !== held.size)) {
      throw new Violation(
        'anytime_standbyIsConsistent',
        `${service} starts on ${nodeId} with volumes of different ages`,
      );
    }
    const missing = (this.#expected.get(service) ?? []).filter((write) => !held.has(write));
    if (missing.length > 0) {
      throw new Violation(
        'anytime_lossIsReported',
        `${service} starts on ${nodeId} without ${String(missing.length)} writes that no failover has reported as lost`,
      );
    }
  }

  /** `stored` has every list of writes on every disk. */
  onDisksChanged(stored: readonly (readonly number[])[]): void {
    const held = new Set(this.#lost.length === 0 ? [] : stored.flat());
    const gone = this.#lost.filter((write) => !held.has(write));
    if (gone.length > 0) {
      throw new Violation(
        'anytime_divergedWritesAreKept',
        `${String(gone.length)} diverged writes were deleted`,
      );
    }
  }
}
