import type { RequestOf } from '@skep/contract';
import type { KeyedMutex } from '@skep/io/concurrency';
import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import { formatBackupDestination, type BackupPlan, type BackupRecord } from '@skep/model';
import { dueBackup, newBackupName, nextBackupTime } from '@skep/orchestrator';
import { requireCluster } from '@skep/orchestrator/control/cluster';
import { resolveNode } from '@skep/orchestrator/control/resolve';

import type { Controller, Term } from '../leadership/controller.ts';
import {
  applyRetention,
  namesIn,
  reconcileRecords,
  removeBackup,
  type RemoveBackupOptions,
} from './backup-cleanup.ts';
import {
  checkBackup,
  findBackup,
  recordFailure,
  requireBackupPlan,
  writeBackup,
  type BackupAttempt,
} from './backup-jobs.ts';
import { recordsIn, type BackupLoopPorts, type BackupOperation } from './backup-ports.ts';
import type { HangGuard } from './hang-guard.ts';
import { JobQueue, type BackupJob, type StartedJob } from './job-queue.ts';

/** The longest sleep. It bounds the effect of a clock step, and is the delay after work that left no record. */
const POLL_MS = 20_000;

export type BackupJobRequest = RequestOf<'startBackupJob'>['body'];

/** State that outlives a term, because an operation can outlive its abort. */
interface SharedState {
  readonly guard: HangGuard;
  /** By destination. A lock is held until its operation has returned. */
  readonly locks: KeyedMutex;
}

interface OperationOptions {
  readonly plan: BackupPlan;
  readonly passphrase?: string | undefined;
  readonly job?: BackupJob | undefined;
}

/** The leader's backup controller: runs the schedule, applies retention, and serves requests through one serial job queue. */
export class BackupController implements Controller {
  readonly #ports: BackupLoopPorts;
  readonly #term: Term;
  readonly #shared: SharedState;
  /** Ends the jobs with the term. Users see its reason as the error of their job. */
  readonly #abort = new AbortController();
  readonly #queue = new JobQueue(this.#abort.signal);
  readonly #unsubscribe: () => void;
  #isWorkQueued = false;
  /** The plan and recovery for which the records were last reconciled. */
  #reconciled: string | undefined;

  constructor(ports: BackupLoopPorts, term: Term, shared: SharedState) {
    this.#ports = ports;
    this.#term = term;
    this.#shared = shared;
    this.#unsubscribe = ports.onApplied(({ events }) => {
      if (events.some(({ kind }) => kind === 'backupPlan' || kind === 'cluster')) {
        term.wake();
      }
    });
  }

  /** Queues the work that is due. Without a plan, the controller sleeps until one is set. */
  reconcile(): number | undefined {
    const [plan] = this.#ports.view((tx) => tx.list('backupPlan'));
    if (plan === undefined) {
      return undefined;
    }
    if (!this.#isWorkQueued && !this.#queue.isFull && this.#dueWork() !== undefined) {
      void this.#runDueWork(plan);
    }
    const nowMs = this.#ports.clock.nowMs();
    return Math.min(POLL_MS, nextBackupTime(plan, nowMs) - nowMs);
  }

  stop(): void {
    this.#unsubscribe();
    this.#abort.abort(new SwarmError('unavailable', 'the leader changed during the backup job; try again'));
  }

  startJob(request: BackupJobRequest): StartedJob {
    const ports = this.#ports;
    ports.view(requireBackupPlan);
    if (request.type === 'backup') {
      // A backup that has not started yet will read a state that is newer than this request.
      return this.#queue.queued('backup') ?? this.#enqueue('backup', (job) => this.#backUp(job));
    }
    const { type, name, passphrase } = request;
    const find = (): BackupRecord => ports.view((tx) => findBackup(tx, name, type === 'restore-images'));
    // With an empty queue the request fails at once. Otherwise an earlier job may still create the backup.
    if (this.#queue.isIdle) {
      find();
    }
    const node = request.type === 'restore-images' ? request.node : undefined;
    const nodeId = node === undefined ? ports.nodeId : ports.view((tx) => resolveNode(tx, node).id);
    return this.#enqueue(type, (job) =>
      this.#operate({ plan: ports.view(requireBackupPlan), passphrase, job }, async (operation) => {
        const record = find();
        if (type === 'check') {
          return checkBackup(operation, record);
        }
        await operation.destination.restoreImages(record.name, nodeId);
        return record;
      }),
    );
  }

  job(id: string): BackupJob | undefined {
    return this.#queue.get(id);
  }

  remove(name: string, options: RemoveBackupOptions): Promise<number> {
    const ports = this.#ports;
    ports.view((tx) => findBackup(tx, name));
    return this.#queue.run(() =>
      this.#operate({ plan: ports.view(requireBackupPlan) }, (operation) => {
        ports.view((tx) => findBackup(tx, name));
        return removeBackup(operation, name, options);
      }),
    );
  }

  #enqueue(type: BackupJob['type'], task: (job: BackupJob) => Promise<BackupRecord>): StartedJob {
    return this.#queue.start(this.#ports.newId(), type, task);
  }

  async #runDueWork(plan: BackupPlan): Promise<void> {
    this.#isWorkQueued = true;
    try {
      // The state can change while this waits in the queue, so the work is chosen again.
      await this.#queue.run(async () => this.#dueWork()?.());
      this.#term.wake();
    } catch (error) {
      this.#ports.log.warn({ reason: errorMessage(error) }, 'scheduled backup job failed');
      if (this.#ports.view((tx) => tx.get('backupPlan', plan.id)) === undefined) {
        this.#term.wake();
      }
    }
    this.#isWorkQueued = false;
  }

  #dueWork(): (() => Promise<unknown>) | undefined {
    return this.#ports.view((tx) => {
      const [plan] = tx.list('backupPlan');
      if (plan === undefined) {
        return undefined;
      }
      const recovery = tx.cluster()?.recovery;
      if (recovery === undefined) {
        const dueAtMs = dueBackup(plan, tx.list('backup'), this.#ports.clock.nowMs());
        return dueAtMs === undefined ? undefined : () => this.#backUp(undefined, dueAtMs);
      }
      const key = `${plan.id}/${String(recovery.sinceMs)}`;
      if (this.#reconciled === key) {
        return undefined;
      }
      return async () => {
        await this.#operate({ plan }, reconcileRecords);
        this.#reconciled = key;
      };
    });
  }

  /** Creates a backup, then reconciles the records and applies retention. A failure is recorded as well as thrown. */
  async #backUp(job: BackupJob | undefined, dueAtMs?: number): Promise<BackupRecord> {
    const ports = this.#ports;
    const plan = ports.view(requireBackupPlan);
    const place = formatBackupDestination(plan.place);
    const nameAfter = (stored: Iterable<string>): string =>
      ports.view((tx) => {
        const recorded = recordsIn(tx, place).map(({ name }) => name);
        return newBackupName(requireCluster(tx).id, ports.clock.nowMs(), [...stored, ...recorded]);
      });
    let attempt: BackupAttempt = defined({ name: nameAfter([]), place, nodeId: ports.nodeId, dueAtMs });
    const record = await this.#operate({ plan, job }, async (operation) => {
      attempt = { ...attempt, name: nameAfter(namesIn(await operation.destination.list())) };
      operation.signal.throwIfAborted();
      return writeBackup(operation, attempt);
    }).catch(async (error: unknown) => {
      if (!this.#term.signal.aborted && !isSwarmError(error, 'not_leader')) {
        await recordFailure(ports, attempt, errorMessage(error));
      }
      throw error;
    });
    await this.#operate({ plan }, async (operation) => {
      await applyRetention(operation, await reconcileRecords(operation));
    }).catch((error: unknown) => {
      ports.log.warn({ reason: errorMessage(error) }, 'failed to remove expired backups');
    });
    if (record.error !== undefined) {
      Object.assign(job ?? {}, { backup: record });
      throw new SwarmError('failed_precondition', record.error);
    }
    return record;
  }

  /** Runs `work` on the destination under the watchdog. Operations on one destination never overlap. */
  #operate<T>(
    { plan, passphrase = plan.passphrase, job }: OperationOptions,
    work: (operation: BackupOperation) => Promise<T>,
  ): Promise<T> {
    const ports = this.#ports;
    const place = formatBackupDestination(plan.place);
    const { guard, locks } = this.#shared;
    return guard.run(place, this.#abort.signal, (signal, keepAlive) => {
      const onProgress = (bytes: number, current?: string): void => {
        keepAlive();
        if (job?.state === 'running') {
          Object.assign(job, defined({ bytes: job.bytes + bytes, current }));
        }
      };
      return locks.run(place, () => {
        signal.throwIfAborted();
        const destination = ports.open({ place: plan.place, passphrase, signal, onProgress });
        return work({ ports, plan, place, destination, signal });
      });
    });
  }
}
