import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import { backupPlaceTitle, type BackupPlan, type BackupRecord } from '@skep/model';
import { dueBackup, newBackupName, nextBackupTime, resolveNode, requireCluster } from '@skep/orchestrator';

import type { LeaderDuty } from '../leadership.ts';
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
  theBackupPlan,
  writeBackup,
  type BackupAttempt,
} from './backup-jobs.ts';
import { recordsIn, type BackupLoopPorts, type BackupOperation } from './backup-ports.ts';
import { HangGuard } from './hang-guard.ts';
import { JobQueue, type BackupJob, type StartedJob } from './job-queue.ts';

/** The longest sleep. It bounds the effect of a clock step, and is the delay after work that left no record. */
const POLL_MS = 20_000;

interface BackupChoice {
  /** Absent: the newest backup. */
  readonly name?: string | undefined;
  /** Absent: the passphrase of the schedule. */
  readonly passphrase?: string | undefined;
}

type BackupJobRequest =
  | { readonly type: 'backup' }
  | (BackupChoice & { readonly type: 'check' })
  | (BackupChoice & { readonly type: 'restore-images'; readonly node?: string | undefined });

/** The state of one term of leadership. */
interface Term {
  readonly controller: AbortController;
  readonly queue: JobQueue;
  unsubscribe?: () => void;
  cancelTimer?: () => void;
  /** Whether the loop's own work is in the queue. */
  isWorkQueued?: boolean;
  /** The plan and recovery for which the records were last reconciled. */
  reconciled?: string;
}

interface OperationOptions {
  readonly plan: BackupPlan;
  readonly passphrase?: string | undefined;
  readonly job?: BackupJob | undefined;
}

/** The leader's backup controller: runs the schedule, applies retention, and serves requests through one serial job queue. */
export class BackupLoop implements LeaderDuty {
  /** Also guards the operations that run outside the queue. */
  readonly guard: HangGuard;
  readonly #ports: BackupLoopPorts;
  #term: Term | undefined;
  /** Settles when the last operation has returned. An operation of an earlier term can outlive its abort. */
  readonly #lastOperation = new Map<string, Promise<unknown>>();

  constructor(ports: BackupLoopPorts) {
    this.#ports = ports;
    this.guard = new HangGuard(ports.clock, ports.timers);
  }

  start(): void {
    if (this.#term !== undefined) {
      return;
    }
    const controller = new AbortController();
    const term: Term = { controller, queue: new JobQueue(controller.signal) };
    this.#term = term;
    term.unsubscribe = this.#ports.onApplied(({ events }) => {
      if (events.some(({ kind }) => kind === 'backupPlan' || kind === 'cluster')) {
        this.#wakeAfter(term, 0);
      }
    });
    this.#wakeAfter(term, 0);
  }

  stop(): void {
    const term = this.#term;
    this.#term = undefined;
    term?.unsubscribe?.();
    term?.cancelTimer?.();
    term?.controller.abort(
      new SwarmError('unavailable', 'the leader changed during the backup job; try again'),
    );
  }

  /** Queues a job. @throws SwarmError `not_found`, `failed_precondition`, `unavailable`. */
  startJob(request: BackupJobRequest): StartedJob {
    const ports = this.#ports;
    const term = this.#currentTerm();
    ports.view(theBackupPlan);
    if (request.type === 'backup') {
      // A backup that has not started yet will read a state that is newer than this request.
      return term.queue.queued('backup') ?? this.#queue(term, 'backup', (job) => this.#backUp(term, job));
    }
    const { type, name, passphrase } = request;
    const find = (): BackupRecord => ports.view((tx) => findBackup(tx, name, type === 'restore-images'));
    // With an empty queue the request fails at once. Otherwise an earlier job may still create the backup.
    if (term.queue.isIdle) {
      find();
    }
    const node = request.type === 'check' ? undefined : request.node;
    const nodeId = node === undefined ? ports.nodeId : ports.view((tx) => resolveNode(tx, node).id);
    return this.#queue(term, type, (job) =>
      this.#operate(term, { plan: ports.view(theBackupPlan), passphrase, job }, async (operation) => {
        const record = find();
        if (type === 'check') {
          return checkBackup(operation, record);
        }
        await operation.destination.restoreImages(record.name, nodeId);
        return record;
      }),
    );
  }

  /** @throws SwarmError `not_found`. */
  job(id: string): BackupJob {
    const job = this.#term?.queue.get(id);
    if (job === undefined) {
      throw new SwarmError(
        'not_found',
        `backup job ${id} not found; it has expired, or the leader has changed. See "swarm backup ls"`,
      );
    }
    return job;
  }

  /** Deletes a backup after the jobs that are already queued. Returns the revision of the change. */
  async remove(name: string, options: RemoveBackupOptions): Promise<number> {
    const ports = this.#ports;
    const term = this.#currentTerm();
    ports.view((tx) => findBackup(tx, name));
    return term.queue.run(() =>
      this.#operate(term, { plan: ports.view(theBackupPlan) }, (operation) => {
        ports.view((tx) => findBackup(tx, name));
        return removeBackup(operation, name, options);
      }),
    );
  }

  #currentTerm(): Term {
    if (this.#term === undefined) {
      throw new SwarmError('unavailable', 'this manager is not running backups right now; try again');
    }
    return this.#term;
  }

  #queue(term: Term, type: BackupJob['type'], task: (job: BackupJob) => Promise<BackupRecord>): StartedJob {
    return term.queue.start(this.#ports.newId(), type, task);
  }

  #wakeAfter(term: Term, delayMs: number): void {
    term.cancelTimer?.();
    if (this.#term === term) {
      term.cancelTimer = this.#ports.timers.after(delayMs, () => {
        this.#tick(term);
      });
    }
  }

  /** Queues the work that is due. Without a plan the loop sleeps until one is set. */
  #tick(term: Term): void {
    const { clock, log } = this.#ports;
    const [plan] = this.#ports.view((tx) => tx.list('backupPlan'));
    if (plan === undefined) {
      return;
    }
    const nowMs = clock.nowMs();
    this.#wakeAfter(term, Math.min(POLL_MS, nextBackupTime(plan, nowMs) - nowMs));
    if (term.isWorkQueued === true || term.queue.isFull || this.#dueWork(term) === undefined) {
      return;
    }
    term.isWorkQueued = true;
    // The state can change while this waits in the queue, so the work is chosen again.
    term.queue
      .run(async () => this.#dueWork(term)?.())
      .then(
        () => true,
        (error: unknown) => {
          log.warn({ reason: errorMessage(error) }, 'scheduled backup job failed');
          return this.#ports.view((tx) => tx.get('backupPlan', plan.id)) === undefined;
        },
      )
      .then((mayContinue) => {
        term.isWorkQueued = false;
        if (mayContinue) {
          this.#wakeAfter(term, 0);
        }
      }, noop);
  }

  #dueWork(term: Term): (() => Promise<unknown>) | undefined {
    return this.#ports.view((tx) => {
      const [plan] = tx.list('backupPlan');
      if (plan === undefined) {
        return undefined;
      }
      const recovery = tx.cluster()?.recovery;
      if (recovery === undefined) {
        const dueAtMs = dueBackup(plan, tx.list('backup'), this.#ports.clock.nowMs());
        return dueAtMs === undefined ? undefined : () => this.#backUp(term, undefined, dueAtMs);
      }
      const key = `${plan.id}/${String(recovery.sinceMs)}`;
      if (term.reconciled === key) {
        return undefined;
      }
      return async () => {
        await this.#operate(term, { plan }, reconcileRecords);
        term.reconciled = key;
      };
    });
  }

  /** Makes a backup, then reconciles the records and applies retention. A failure is recorded as well as thrown. */
  async #backUp(term: Term, job: BackupJob | undefined, dueAtMs?: number): Promise<BackupRecord> {
    const ports = this.#ports;
    const plan = ports.view(theBackupPlan);
    const place = backupPlaceTitle(plan.place);
    const nameAfter = (stored: Iterable<string>): string =>
      ports.view((tx) => {
        const recorded = recordsIn(tx, place).map(({ name }) => name);
        return newBackupName(requireCluster(tx).id, ports.clock.nowMs(), [...stored, ...recorded]);
      });
    let attempt: BackupAttempt = defined({ name: nameAfter([]), place, nodeId: ports.nodeId, dueAtMs });
    const record = await this.#operate(term, { plan, job }, async (operation) => {
      attempt = { ...attempt, name: nameAfter(namesIn(await operation.destination.list())) };
      operation.signal.throwIfAborted();
      return writeBackup(operation, attempt);
    }).catch(async (error: unknown) => {
      if (this.#term === term && !isSwarmError(error, 'not_leader')) {
        await recordFailure(ports, attempt, errorMessage(error));
      }
      throw error;
    });
    await this.#operate(term, { plan }, async (operation) => {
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
    term: Term,
    { plan, passphrase = plan.passphrase, job }: OperationOptions,
    work: (operation: BackupOperation) => Promise<T>,
  ): Promise<T> {
    const ports = this.#ports;
    const place = backupPlaceTitle(plan.place);
    return this.guard.run(place, term.controller.signal, (signal, keepAlive) => {
      const onProgress = (bytes: number, current?: string): void => {
        keepAlive();
        if (job?.state === 'running') {
          Object.assign(job, defined({ bytes: job.bytes + bytes, current }));
        }
      };
      const done = (this.#lastOperation.get(place) ?? Promise.resolve()).then(() => {
        signal.throwIfAborted();
        const destination = ports.open({ place: plan.place, passphrase, signal, onProgress });
        return work({ ports, plan, place, destination, signal });
      });
      this.#lastOperation.set(place, done.then(noop, noop));
      return done;
    });
  }
}

const noop = (): void => undefined;
