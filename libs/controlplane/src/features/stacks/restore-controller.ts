import type { StackRestore } from '@skep/model';
import { applyDefinition } from '@skep/orchestrator/features/stack-restore/apply-definition';
import {
  abortRestore,
  advanceRestore,
  nextRestoreStep,
} from '@skep/orchestrator/features/stack-restore/restore-steps';
import type { Subscription, WatchOptions, WriteTx } from '@skep/store';

import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';
import { recordReplacedRevision } from './deploy-history.ts';
import { dryRun, isRequestError } from './dry-run.ts';
import type { Requester } from './stack-ports.ts';

const DEBOUNCE_MS = 20;
const EXPIRY_CHECK_MS = 3_600_000;

interface Ports extends ChangesState, ControllerPorts {
  readonly newId: () => string;
  watch(options?: WatchOptions): Subscription;
}

/** Drives stack restores through their phases. Their volume transfers copy the data. */
export class StackRestoreController implements Controller {
  readonly #subscription: Subscription;
  readonly #ports: Ports;

  constructor(ports: Ports, term: Term) {
    this.#ports = ports;
    this.#subscription = ports.watch({ onReady: () => term.wake(DEBOUNCE_MS) });
  }

  stop(): void {
    this.#subscription.close();
  }

  async reconcile(): Promise<number> {
    const ports = this.#ports;
    this.#subscription.poll(Infinity);
    for (const restore of ports.view((tx) => tx.list('stackRestore'))) {
      await this.#advance(restore).catch(async (error: unknown) => {
        if (!isRequestError(error)) {
          throw error;
        }
        await this.#update(restore, (tx, stored) => abortRestore(tx, stored, error.message));
      });
    }
    return EXPIRY_CHECK_MS;
  }

  async #advance(restore: StackRestore): Promise<void> {
    const ports = this.#ports;
    const { definition } = restore;
    const { kind } = ports.view((tx) => nextRestoreStep(tx, restore, ports.clock.nowMs()));
    if ((kind === 'stop' || kind === 'switch') && definition !== undefined) {
      // A port or a name may have been taken since the request.
      await dryRun(ports, requesterOf(restore), (tx) =>
        applyDefinition(tx, { ...restore, definition }, ports),
      );
    }
    if (kind !== 'wait') {
      await this.#update(restore, (tx, stored) => {
        const result = advanceRestore(tx, stored, ports);
        if (result !== undefined) {
          // A rollback is never rolled back automatically.
          recordReplacedRevision(tx, result, { id: stored.id, actor: stored.actor, trigger: 'rollback' });
        }
      });
    }
  }

  async #update(
    { id, phase }: StackRestore,
    change: (tx: WriteTx, stored: StackRestore) => unknown,
  ): Promise<void> {
    await this.#ports.update(leaderContext(this.#ports), (tx) => {
      const stored = tx.get('stackRestore', id);
      if (stored?.phase === phase) {
        change(tx, stored);
      }
    });
  }
}

const requesterOf = ({ id, actor }: StackRestore): Requester => ({ actor, requestId: id });
