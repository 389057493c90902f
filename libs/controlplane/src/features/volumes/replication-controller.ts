import {
  FAILOVER_DELAY_MS,
  isNodeReachable,
  planSets,
  usesVolumeSets,
  type SetReports,
} from '@skep/orchestrator';
import type { ReadTx, StoreEvent } from '@skep/store';

import type { Controller, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext } from '../../consensus/state/state-access.ts';
import { RoleSender } from './role-sender.ts';
import { SetPoller } from './set-poller.ts';
import type { VolumePorts } from './volume-ports.ts';

const STEADY_MS = 5_000;
/** While a standby syncs, a role is on its way, or a primary has just been lost. */
const BUSY_MS = 500;
/** Collects the events of a burst into one pass. */
const DEBOUNCE_MS = 20;

/**
 * Keeps the standbys of replicated volumes, and starts their conversions, switchovers and failovers. `planSets` and
 * `dueRoles` make the decisions. The nodes replicate on their own, also without a leader.
 */
export class ReplicationController implements Controller {
  readonly #ports: VolumePorts;
  readonly #poller: SetPoller;
  readonly #roles: RoleSender;
  /** When this leader first saw each primary as unreachable. */
  readonly #lostAtMs = new Map<string, number>();
  readonly #subscriptions: readonly (() => void)[];
  #isInUse = false;

  constructor(ports: VolumePorts, term: Term) {
    const wake = (): void => term.wake(DEBOUNCE_MS);
    this.#ports = ports;
    this.#poller = new SetPoller(ports, wake);
    this.#roles = new RoleSender(ports, (nodeId) => {
      this.#poller.expire(nodeId);
      wake();
    });
    this.#subscriptions = [
      ports.reports.onReport((nodeId) => {
        if (this.#isInUse || ports.reports.get(nodeId)?.setIds !== undefined) {
          this.#poller.expire(nodeId);
          wake();
        }
      }),
      ports.onApplied(({ events }) => {
        if (events.filter((event) => this.#onEvent(event)).length > 0) {
          wake();
        }
      }),
    ];
  }

  /** The last known state of the sets on their nodes. */
  get reports(): SetReports {
    return this.#roles.withErrors(this.#poller.reports());
  }

  /** Polls the nodes that have not reported within the last second. Never rejects, but can wait for a request's timeout. */
  refresh(): Promise<void> {
    return this.#poller.poll(1_000);
  }

  async reconcile(): Promise<number | undefined> {
    const ports = this.#ports;
    this.#isInUse = ports.view(usesVolumeSets) || this.#poller.nodeIds().length > 0;
    if (!this.#isInUse) {
      return undefined;
    }
    await ports.update(leaderContext(ports), (tx) => {
      planSets(tx, {
        reports: this.reports,
        newId: ports.newId,
        unreachableMs: (id) => this.#unreachableMs(tx, id),
      });
    });
    const isSending = this.#roles.sendDue(this.#poller.reports());
    const intervalMs = isSending || ports.view((tx) => this.#isBusy(tx)) ? BUSY_MS : STEADY_MS;
    void this.#poller.poll(intervalMs);
    return intervalMs;
  }

  stop(): void {
    this.#subscriptions.forEach((unsubscribe) => unsubscribe());
  }

  #unreachableMs(tx: ReadTx, nodeId: string): number {
    const nowMs = this.#ports.clock.monotonicMs();
    if (isNodeReachable(tx.get('node', nodeId))) {
      return 0;
    }
    const lostAtMs = this.#lostAtMs.get(nodeId) ?? nowMs;
    this.#lostAtMs.set(nodeId, lostAtMs);
    return nowMs - lostAtMs;
  }

  #isBusy(tx: ReadTx): boolean {
    return tx.list('volumeSet').some(({ primaryId, standbys }) => {
      const silentMs = primaryId === undefined ? 0 : this.#unreachableMs(tx, primaryId);
      return silentMs > 0
        ? silentMs < 3 * FAILOVER_DELAY_MS
        : standbys.some(({ state, error }) => state === 'syncing' && error === undefined);
    });
  }

  /** Returns whether an event needs a pass. */
  #onEvent(event: StoreEvent): boolean {
    switch (event.kind) {
      case 'service':
        return (event.new ?? event.old)?.spec.task.container.mounts !== undefined;
      case 'volumeSet':
        return true;
      case 'node':
        if (isNodeReachable(event.new)) {
          this.#lostAtMs.delete(event.id);
        }
        return this.#isInUse;
      case 'task':
        return (
          this.#isInUse &&
          event.new?.spec.container.mounts !== undefined &&
          event.new.status.state !== event.old?.status.state
        );
      case 'volume':
      case 'volumeTransfer':
        return this.#isInUse;
      default:
        return false;
    }
  }
}
