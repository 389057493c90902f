import { advanceMoves, automaticInputKey, planAutomatic, rebalanceStateOf } from '@skep/orchestrator';
import { advanceRebalance, startRun } from '@skep/orchestrator/features/rebalance/rebalance';
import type { ReadTx } from '@skep/store';

import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';

/** The interval at which the moves of a run are checked. */
const STEP_MS = 250;
/** The interval at which an idle controller checks for a new run. */
const IDLE_MS = 1000;
/** The interval at which the automatic mode checks whether the cluster has changed. */
const AUTOMATIC_MS = 30_000;

export interface RebalancePorts extends ChangesState, ControllerPorts {
  readonly newId: () => string;
}

/**
 * Runs the moves of a rebalance, and starts automatic ones. The run and the budget are in the store, so a new leader
 * continues both. An idle pass reads one object.
 */
export class RebalanceController implements Controller {
  readonly #ports: RebalancePorts;
  readonly #term: Term;
  /** The inputs for which the automatic mode last found nothing to move. */
  #idleKey: string | undefined;
  #planAtMs = Number.NEGATIVE_INFINITY;

  constructor(ports: RebalancePorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
  }

  async reconcile(): Promise<number> {
    const ports = this.#ports;
    const { run, settings } = ports.view(rebalanceStateOf);
    if (run?.state !== 'running') {
      return settings.isAutomatic && ports.clock.monotonicMs() >= this.#planAtMs
        ? this.#startAutomatic()
        : IDLE_MS;
    }
    if (ports.view((tx) => this.#canAdvance(tx))) {
      await ports.update(leaderContext(ports), (tx) => {
        this.#term.signal.throwIfAborted();
        advanceRebalance(tx, ports);
      });
    }
    this.#planAtMs = ports.clock.monotonicMs() + AUTOMATIC_MS;
    return STEP_MS;
  }

  #canAdvance(tx: ReadTx): boolean {
    const state = rebalanceStateOf(tx);
    const { run } = state;
    const moves = run === undefined ? [] : advanceMoves(tx, state, run, this.#ports.clock.nowMs());
    return moves.some((move, index) => move !== run?.moves[index]);
  }

  async #startAutomatic(): Promise<number> {
    const ports = this.#ports;
    const nowMs = ports.clock.nowMs();
    this.#planAtMs = ports.clock.monotonicMs() + AUTOMATIC_MS;
    const key = ports.view((tx) => automaticInputKey(tx, nowMs));
    const moves = key === this.#idleKey ? [] : ports.view((tx) => planAutomatic(tx, nowMs));
    if (moves.length === 0) {
      this.#idleKey = key;
      return IDLE_MS;
    }
    const id = ports.newId();
    const detail = `automatic, moves: ${String(moves.length)}`;
    const audit = { action: 'rebalance.start', target: { kind: 'rebalance', id }, detail };
    await ports.update({ ...leaderContext(ports), audit }, (tx) => {
      this.#term.signal.throwIfAborted();
      if (rebalanceStateOf(tx).settings.isAutomatic) {
        startRun(tx, { id, isAutomatic: true, moves });
      }
    });
    return 0;
  }
}
