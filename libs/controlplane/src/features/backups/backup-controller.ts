import type { RequestOf } from '@skep/contract';
import { SwarmError, defined, errorMessage } from '@skep/kernel';
import type { BackupPlan } from '@skep/model';
import {
  activeSchedules,
  destinationsOf,
  dueBackup,
  isDrillDue,
  isSameScope,
  nextBackupTime,
  type BackupDamage,
} from '@skep/orchestrator';
import { resolveNode } from '@skep/orchestrator/core/commands/resolve';
import { assertBackupScope, requireBackupPlan } from '@skep/orchestrator/features/backups/backup';
import type { ReadTx } from '@skep/store';

import type { Controller, Term } from '../../consensus/leadership/controller.ts';
import { backupToDrill, checkBackup, drillBackup, restoreImages } from './backup-checks.ts';
import { removeBackup, type RemoveBackupOptions } from './backup-cleanup.ts';
import type { BackupOperator, JobContext } from './backup-operator.ts';
import { isRecovering, type BackupLoopPorts } from './backup-ports.ts';
import {
  findBackup,
  forgetMissing,
  markDamage,
  reconcileRecords,
  type BackupReplicas,
} from './backup-records.ts';
import { runBackup } from './backup-run.ts';
import { JobQueue, type BackupJob, type StartedJob } from './job-queue.ts';

/** The longest sleep. It bounds the effect of a clock step, and is the delay after work that left no record. */
const POLL_MS = 20_000;
const RECONCILE_RETRY_MS = 600_000;

const NEEDED_PARTS = { check: undefined, drill: 'volumes', 'restore-images': 'images' } as const;

export type BackupJobRequest = RequestOf<'startBackupJob'>['body'];

type Work = () => Promise<unknown>;

/** The leader's backup controller: runs the schedules, applies retention, and serves requests through one serial job queue. */
export class BackupController implements Controller {
  readonly #ports: BackupLoopPorts;
  readonly #term: Term;
  readonly #context: JobContext;
  /** Ends the jobs with the term. Users see its reason as the error of their job. */
  readonly #abort = new AbortController();
  readonly #queue = new JobQueue(this.#abort.signal);
  readonly #unsubscribe: () => void;
  #isWorkQueued = false;
  /** By destination: the plan and recovery for which its records were reconciled, and when to retry after a failure. */
  readonly #reconciled = new Map<string, { readonly key: string; readonly retryAtMs: number }>();

  constructor(ports: BackupLoopPorts, term: Term, operator: BackupOperator) {
    this.#ports = ports;
    this.#term = term;
    this.#context = { ports, operator, signal: this.#abort.signal };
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
    if (
      !this.#isWorkQueued &&
      !this.#queue.isFull &&
      (this.#ports.view((tx) => this.#unreconciled(tx)).length > 0 || this.#dueWork() !== undefined)
    ) {
      void this.#runDueWork(plan);
    }
    const nowMs = this.#ports.clock.nowMs();
    return Math.min(
      POLL_MS,
      ...[plan, ...(plan.stacks ?? [])].map((each) => nextBackupTime(each, nowMs) - nowMs),
    );
  }

  stop(): void {
    this.#unsubscribe();
    this.#abort.abort(new SwarmError('unavailable', 'the leader changed during the backup job; try again'));
  }

  startJob(request: BackupJobRequest): StartedJob {
    const ports = this.#ports;
    ports.view(requireBackupPlan);
    if (request.type === 'backup') {
      const scope = defined({ stack: request.stack, onlyVolumes: request.volumes });
      ports.view((tx) => {
        assertBackupScope(tx, scope);
      });
      // A backup that has not started yet will read a state that is newer than this request.
      return this.#queue.start(
        ports.newId(),
        'backup',
        (job) => runBackup({ ...this.#context, job }, { ...scope, isManual: true }),
        JSON.stringify(scope),
      );
    }
    const { type, name, passphrase } = request;

    const find = (): BackupReplicas => ports.view((tx) => findBackup(tx, name, NEEDED_PARTS[type]));
    // With an empty queue the request fails at once. Otherwise an earlier job may still create the backup.
    if (this.#queue.isIdle) {
      find();
    }
    const node = request.type === 'restore-images' ? request.node : undefined;
    const nodeId = node === undefined ? ports.nodeId : ports.view((tx) => resolveNode(tx, node).id);
    const run = { check: checkBackup, drill: drillBackup, 'restore-images': restoreImages }[type];
    return this.#queue.start(ports.newId(), type, (job) =>
      run({ ...this.#context, passphrase, job }, find(), nodeId),
    );
  }

  job(id: string): BackupJob | undefined {
    return this.#queue.get(id);
  }

  remove(name: string, options: RemoveBackupOptions): Promise<number> {
    const ports = this.#ports;
    ports.view((tx) => findBackup(tx, name));
    return this.#queue.run(() => removeBackup(this.#context, name, options));
  }

  markDamage(place: string, backup: string, damage: BackupDamage): Promise<void> {
    const { operator, signal } = this.#context;
    return operator.run(place, { signal, isConcurrent: true }, (operation) =>
      markDamage(operation, backup, damage),
    );
  }

  async #runDueWork(plan: BackupPlan): Promise<void> {
    this.#isWorkQueued = true;
    try {
      // The state can change while this waits in the queue, so the work is chosen again.
      await this.#queue.run(async () => {
        for (const place of this.#ports.view((tx) => this.#unreconciled(tx))) {
          await this.#reconcile(place);
        }
        await this.#dueWork()?.();
      });
      this.#term.wake();
    } catch (error) {
      this.#ports.log.warn({ reason: errorMessage(error) }, 'scheduled backup job failed');
      if (this.#ports.view((tx) => tx.get('backupPlan', plan.id)) === undefined) {
        this.#term.wake();
      }
    }
    this.#isWorkQueued = false;
  }

  #dueWork(): Work | undefined {
    return this.#ports.view((tx) => {
      const [plan] = tx.list('backupPlan');
      return plan === undefined || isRecovering(tx)
        ? undefined
        : (this.#dueBackup(tx, plan) ?? this.#dueDrill(tx, plan));
    });
  }

  /** Each destination is retried on its own. The schedule that has waited longest goes first. */
  #dueBackup(tx: ReadTx, plan: BackupPlan): Work | undefined {
    const nowMs = this.#ports.clock.nowMs();
    const [next] = activeSchedules(tx, plan)
      .map((schedule) => {
        const records = tx.list('backup').filter((each) => isSameScope(each, schedule));
        const due = [...destinationsOf(plan).keys()].flatMap((place) => {
          const dueAtMs = dueBackup(
            schedule,
            records.filter((each) => each.place === place),
            nowMs,
          );
          return dueAtMs === undefined ? [] : [{ place, dueAtMs }];
        });
        return {
          stack: schedule.stack,
          due,
          lastAtMs: Math.max(0, ...records.map(({ endedAtMs }) => endedAtMs)),
        };
      })
      .filter(({ due }) => due.length > 0)
      .sort((a, b) => a.lastAtMs - b.lastAtMs);
    return (
      next &&
      (() =>
        runBackup(
          this.#context,
          { stack: next.stack, dueAtMs: next.due[0]?.dueAtMs },
          next.due.map(({ place }) => place),
        ))
    );
  }

  #dueDrill(tx: ReadTx, plan: BackupPlan): Work | undefined {
    const [name] = activeSchedules(tx, plan)
      .filter((schedule) => isDrillDue(plan, schedule, this.#ports.clock.nowMs()))
      .flatMap((schedule) => backupToDrill(tx, schedule) ?? []);
    const replicas = name === undefined ? undefined : findBackup(tx, name, 'volumes');
    return replicas && (() => drillBackup(this.#context, replicas));
  }

  /** Each leader reads each destination once, so that records catch up after an upgrade or a restore of the state. */
  #unreconciled(tx: ReadTx): string[] {
    return tx
      .list('backupPlan')
      .flatMap((plan) => [...destinationsOf(plan).keys()])
      .filter((place) => {
        const last = this.#reconciled.get(place);
        return last?.key !== reconciliationKey(tx) || last.retryAtMs <= this.#ports.clock.monotonicMs();
      });
  }

  async #reconcile(place: string): Promise<void> {
    const { clock, log } = this.#ports;
    const [key, isRecovery] = this.#ports.view((tx) => [reconciliationKey(tx), isRecovering(tx)] as const);
    const isDone = await this.#context.operator
      .run(place, this.#context, async (operation) => {
        const contents = await reconcileRecords(operation);
        if (isRecovery) {
          await forgetMissing(operation, contents);
        }
        // An empty directory may not be mounted yet.
        return contents.backups.length > 0;
      })
      .catch((error: unknown) => {
        log.warn(
          { reason: errorMessage(error), destination: place },
          'failed to read the backup destination',
        );
        return false;
      });
    const retryMs = isRecovery ? POLL_MS : RECONCILE_RETRY_MS;
    this.#reconciled.set(place, { key, retryAtMs: isDone ? Infinity : clock.monotonicMs() + retryMs });
  }
}

const reconciliationKey = (tx: ReadTx): string =>
  [tx.list('backupPlan')[0]?.id, tx.cluster()?.recovery?.sinceMs].join('/');
