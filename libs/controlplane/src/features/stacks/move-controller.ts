import type { ServiceSpec, StackMove } from '@skep/model';
import { admit } from '@skep/orchestrator/admin/projects/quota';
import type { ControlEnv } from '@skep/orchestrator/core/commands/env';
import { applyMove } from '@skep/orchestrator/features/stack-move/apply-move';
import { abortMove, advanceMove, nextMoveStep } from '@skep/orchestrator/features/stack-move/move-steps';
import { objectsOfStack, type DeployStackResult } from '@skep/orchestrator/features/stacks/stack';
import type { Subscription, WatchOptions, WriteTx } from '@skep/store';

import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';
import { recordReplacedRevision } from './deploy-history.ts';
import { dryRun, isRequestError } from './dry-run.ts';
import type { Requester } from './stack-ports.ts';

const DEBOUNCE_MS = 20;
const EXPIRY_CHECK_MS = 3_600_000;

/** Provides the image sources and signatures that the quota of the new project checks. */
interface Provenance {
  prepare(specs: readonly ServiceSpec[]): Promise<void>;
  attest(tx: WriteTx, spec: ServiceSpec): void;
}

interface Ports extends ChangesState, ControllerPorts, ControlEnv {
  readonly provenance: Provenance;
  watch(options?: WatchOptions): Subscription;
}

interface CheckPorts {
  readonly state: ChangesState;
  readonly ids: ControlEnv;
  readonly provenance: Provenance;
}

const specsOf = (tx: WriteTx, stack: string): ServiceSpec[] =>
  objectsOfStack(tx, stack).services.map(({ spec }) => spec);

/**
 * Runs the last step of a move as a dry run, with the admission by the new project's quota. `moveIn` returns the move.
 * @throws SwarmError the errors that would fail the move.
 */
export async function checkMove(
  { state, ids, provenance }: CheckPorts,
  requester: Requester,
  moveIn: (tx: WriteTx) => StackMove,
): Promise<void> {
  const apply = (tx: WriteTx): ServiceSpec[] => specsOf(tx, applyMove(tx, moveIn(tx), ids).stack.name);
  await provenance.prepare(await dryRun(state, requester, apply));
  await dryRun(state, requester, (tx) => {
    apply(tx).forEach((spec) => provenance.attest(tx, spec));
    admit(tx);
  });
}

/** Drives the moves of stacks through their phases. Their volume transfers copy the data. */
export class StackMoveController implements Controller {
  readonly #subscription: Subscription;
  readonly #ports: Ports;
  /** The moves whose images this leader has verified. */
  readonly #checked = new Set<string>();

  constructor(ports: Ports, term: Term) {
    this.#ports = ports;
    this.#subscription = ports.watch({ onReady: () => term.wake(DEBOUNCE_MS) });
  }

  stop(): void {
    this.#subscription.close();
  }

  async reconcile(): Promise<number> {
    this.#subscription.poll(Infinity);
    for (const move of this.#ports.view((tx) => tx.list('stackMove'))) {
      await this.#advance(move).catch(async (error: unknown) => {
        if (!isRequestError(error)) {
          throw error;
        }
        await this.#update(move, (tx, stored) => abortMove(tx, stored, error.message));
      });
    }
    return EXPIRY_CHECK_MS;
  }

  async #advance(move: StackMove): Promise<void> {
    const ports = this.#ports;
    const { kind } = ports.view((tx) => nextMoveStep(tx, move, ports.clock.nowMs()));
    // A name, a port or the quota may have been taken since the request.
    if ((kind === 'stop' || kind === 'apply') && !this.#checked.has(move.id)) {
      const requester = { actor: move.actor, requestId: move.id };
      await checkMove({ state: ports, ids: ports, provenance: ports.provenance }, requester, () => move);
      this.#checked.add(move.id);
    }
    if (move.endedAtMs !== undefined) {
      this.#checked.delete(move.id);
    }
    if (kind !== 'wait') {
      await this.#update(move, (tx, stored) => {
        const result = advanceMove(tx, stored, ports);
        if (result !== undefined) {
          this.#release(tx, stored, result);
        }
      });
    }
  }

  #release(tx: WriteTx, move: StackMove, result: DeployStackResult): void {
    specsOf(tx, move.target).forEach((spec) => this.#ports.provenance.attest(tx, spec));
    recordReplacedRevision(tx, result, { id: move.id, actor: move.actor, trigger: 'manual' });
  }

  async #update({ id, phase }: StackMove, change: (tx: WriteTx, stored: StackMove) => void): Promise<void> {
    await this.#ports.update(leaderContext(this.#ports), (tx) => {
      const stored = tx.get('stackMove', id);
      if (stored?.phase === phase) {
        change(tx, stored);
      }
    });
  }
}
