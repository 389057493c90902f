import { sleep } from '@skep/io/timers';
import { errorMessage, toErrorRecord } from '@skep/kernel';
import { isTransferActive, type TransferPhase, type VolumeTransfer } from '@skep/model';
import {
  enterPhase,
  expiredTransfers,
  nextTransferStep,
  stepAfterFailure,
  type TransferStep,
} from '@skep/orchestrator';

import type { Controller, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext } from '../../consensus/state/state-access.ts';
import { TransferWork, type TransferPorts } from './transfer-work.ts';

const SWEEP_MS = 10_000;
const WRITE_RETRY_MS = 1_000;
const NEXT_PHASE = { copy: 'stopping', sync: 'switching', commit: 'completed' } as const;
const TRANSIENT_CODES: readonly string[] = ['unavailable', 'deadline_exceeded', 'cancelled', 'not_leader'];

type WorkKind = keyof typeof NEXT_PHASE;

/** The leader's in-memory state of an active transfer. */
interface Tracked {
  readonly work: TransferWork;
  /** The work in progress, or the pause before its next attempt. */
  running?: { readonly kind: WorkKind; readonly abort: AbortController } | undefined;
  isWriting: boolean;
  /** Failed attempts since the last progress. */
  attempts: number;
  /** How often the transfer fell back after its services were stopped. */
  fallbacks: number;
}

/**
 * Drives volume moves, restores, conversions and promotions through their phases. `nextTransferStep` and `stepAfterFailure` make the decisions.
 */
export class TransferController implements Controller {
  readonly #ports: TransferPorts;
  readonly #term: Term;
  readonly #tracked = new Map<string, Tracked>();
  /** The final progress of transfers that ended under this leader. */
  readonly #ended = new Map<string, TransferWork['progress']>();
  readonly #discarding = new Set<string>();
  readonly #subscriptions: readonly (() => void)[];
  #sweepAtMs: number;

  constructor(ports: TransferPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#sweepAtMs = ports.clock.monotonicMs() + SWEEP_MS;
    this.#subscriptions = [
      ports.onApplied(({ events }) => {
        if (this.#tracked.size > 0 || events.some(({ kind }) => kind === 'volumeTransfer')) {
          term.wake();
        }
      }),
      ports.reports.onReport((nodeId) => {
        this.#discardLeftovers(nodeId);
      }),
    ];
  }

  reconcile(): number {
    for (const transfer of this.#ports.view((tx) => tx.list('volumeTransfer'))) {
      if (isTransferActive(transfer)) {
        this.#advance(transfer);
      } else if (this.#tracked.has(transfer.id)) {
        this.#finish(transfer);
      }
    }
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs >= this.#sweepAtMs) {
      this.#sweepAtMs = nowMs + SWEEP_MS;
      this.#sweep();
    }
    return this.#sweepAtMs - nowMs;
  }

  stop(): void {
    this.#subscriptions.forEach((unsubscribe) => unsubscribe());
    this.#tracked.forEach(({ running }) => running?.abort.abort());
  }

  progressOf(transferId: string): TransferWork['progress'] | undefined {
    return this.#tracked.get(transferId)?.work.progress ?? this.#ended.get(transferId);
  }

  #advance(transfer: VolumeTransfer): void {
    const tracked = this.#tracked.get(transfer.id) ?? this.#track(transfer);
    if (tracked.isWriting) {
      return;
    }
    const step = this.#ports.view((tx) => nextTransferStep(tx, transfer));
    if (step.kind === tracked.running?.kind) {
      return;
    }
    tracked.running?.abort.abort();
    tracked.running = undefined;
    if (step.kind === 'enter') {
      void this.#enter(transfer, tracked, { after: step.kind, ...step });
    } else if (step.kind === 'commit' && !tracked.work.canCommit) {
      void this.#enter(transfer, tracked, { after: step.kind, phase: 'copying' });
    } else if (step.kind !== 'wait') {
      tracked.running = { kind: step.kind, abort: new AbortController() };
      void this.#run(transfer, tracked, step.kind, tracked.running.abort.signal);
    }
  }

  #track(transfer: VolumeTransfer): Tracked {
    const tracked = {
      work: new TransferWork(this.#ports, transfer),
      isWriting: false,
      attempts: 0,
      fallbacks: 0,
    };
    this.#tracked.set(transfer.id, tracked);
    return tracked;
  }

  /** Retries a step until it succeeds, fails permanently, or is aborted. */
  async #run(transfer: VolumeTransfer, tracked: Tracked, kind: WorkKind, signal: AbortSignal): Promise<void> {
    const isAborted = (): boolean => signal.aborted;
    while (!isAborted()) {
      const before = tracked.work.progress.bytes;
      const failure = await tracked.work[kind](signal).then(
        () => undefined,
        (error: unknown) => ({ error }),
      );
      if (isAborted()) {
        return;
      }
      if (failure === undefined) {
        tracked.attempts = 0;
        await this.#conclude(transfer, tracked, { after: kind, phase: NEXT_PHASE[kind] });
        return;
      }
      tracked.attempts = tracked.work.progress.bytes > before ? 1 : tracked.attempts + 1;
      const { message: error, code: errorCode } = toErrorRecord(failure.error);
      const isTransient = TRANSIENT_CODES.includes(errorCode);
      const next = stepAfterFailure({
        kind,
        isTransient,
        attempts: tracked.attempts,
        fallbacks: tracked.fallbacks,
      });
      this.#ports.log.warn(
        { transferId: transfer.id, kind, err: error },
        'a step of a volume transfer failed',
      );
      if (next.kind === 'enter') {
        tracked.attempts = 0;
        tracked.fallbacks += 1;
        await this.#conclude(transfer, tracked, { after: kind, phase: next.phase, error, errorCode });
        return;
      }
      if (kind === 'copy') {
        await this.#enter(transfer, tracked, { after: kind, phase: 'copying', error });
      }
      await sleep(next.delayMs, { timers: this.#ports.timers });
    }
  }

  async #conclude(transfer: VolumeTransfer, tracked: Tracked, change: PhaseChange): Promise<void> {
    tracked.running = undefined;
    await this.#enter(transfer, tracked, change);
  }

  /** Writes a phase, unless the transfer has changed since the step was decided. */
  async #enter(transfer: VolumeTransfer, tracked: Tracked, change: PhaseChange): Promise<void> {
    tracked.isWriting = true;
    let delayMs = 0;
    try {
      await this.#ports.update(leaderContext(this.#ports), (tx) => {
        const stored = tx.get('volumeTransfer', transfer.id);
        if (stored?.phase === transfer.phase && nextTransferStep(tx, stored).kind === change.after) {
          const { stateAtMs } = tracked.work;
          const set = stateAtMs === undefined ? undefined : stored.set && { ...stored.set, stateAtMs };
          enterPhase(
            tx,
            set ? tx.patch('volumeTransfer', stored.id, { set }) : stored,
            change.phase,
            change.error,
          );
          tx.patch('volumeTransfer', stored.id, { errorCode: change.errorCode });
        }
      });
    } catch (error) {
      this.#ports.log.debug(
        { transferId: transfer.id, err: errorMessage(error) },
        'failed to write a transfer phase',
      );
      delayMs = WRITE_RETRY_MS;
    }
    tracked.isWriting = false;
    this.#term.wake(delayMs);
  }

  #finish({ id, backup, fromNodeId = '', toNodeId }: VolumeTransfer): void {
    this.#tracked.get(id)?.running?.abort.abort();
    this.#ended.set(id, this.progressOf(id) ?? { bytes: 0 });
    this.#tracked.delete(id);
    for (const nodeId of backup === undefined ? [fromNodeId, toNodeId] : [toNodeId]) {
      // Only agents that report volumes support the request.
      if (this.#ports.reports.get(nodeId) !== undefined) {
        void this.#discard(nodeId, id);
      }
    }
  }

  /** A node that was disconnected when a transfer ended still has its temporary files. */
  #discardLeftovers(nodeId: string): void {
    for (const transferId of this.#ports.reports.get(nodeId)?.transferIds ?? []) {
      const transfer = this.#ports.view((tx) => tx.get('volumeTransfer', transferId));
      if (transfer === undefined || !isTransferActive(transfer)) {
        void this.#discard(nodeId, transferId);
      }
    }
  }

  async #discard(nodeId: string, transferId: string): Promise<void> {
    const key = `${nodeId}/${transferId}`;
    if (this.#discarding.has(key)) {
      return;
    }
    this.#discarding.add(key);
    try {
      await this.#ports.request(nodeId, { ask: 'discardTransfer', transferId });
    } catch (error) {
      this.#ports.log.debug({ nodeId, transferId, err: errorMessage(error) }, 'failed to discard a transfer');
    }
    this.#discarding.delete(key);
  }

  #sweep(): void {
    const ports = this.#ports;
    ports.reports.nodeIds().forEach((nodeId) => this.#discardLeftovers(nodeId));
    const expired = ports.view((tx) => expiredTransfers(tx, ports.clock.nowMs()));
    expired.forEach(({ id }) => this.#ended.delete(id));
    if (expired.length > 0) {
      ports
        .updateInBatches(leaderContext(ports), (tx) =>
          expired.map(({ id }) => tx.remove('volumeTransfer', id)),
        )
        .catch((error: unknown) => {
          ports.log.debug({ err: errorMessage(error) }, 'failed to remove old transfers');
        });
    }
  }
}

interface PhaseChange {
  /** The step that led to this change. */
  readonly after: TransferStep['kind'];
  readonly phase: TransferPhase;
  readonly error?: string;
  readonly errorCode?: string;
}
