import { KeyedMutex } from '@skep/io/concurrency';
import { SwarmError, defined } from '@skep/kernel';
import type { BackupPlan } from '@skep/model';
import { destinationsOf } from '@skep/orchestrator';
import { requireBackupPlan } from '@skep/orchestrator/features/backups/backup';

import type { BackupLoopPorts, BackupOperation } from './backup-ports.ts';
import { HangGuard } from './hang-guard.ts';
import type { BackupJob } from './job-queue.ts';

interface OperationOptions {
  readonly signal: AbortSignal;
  /** Defaults to the current plan. */
  readonly plan?: BackupPlan;
  readonly passphrase?: string | undefined;
  /** Receives the progress. */
  readonly job?: BackupJob | undefined;
  /** It changes only statuses, so it need not wait for other operations. */
  readonly isConcurrent?: boolean;
}

/** What a job needs to work on destinations. */
export interface JobContext extends OperationOptions {
  readonly ports: BackupLoopPorts;
  readonly operator: BackupOperator;
}

export function addProgress(job: BackupJob | undefined, bytes: number, current?: string): void {
  if (job?.state === 'running') {
    Object.assign(job, defined({ bytes: job.bytes + bytes, current }));
  }
}

/** Runs operations on destinations under the watchdog. It outlives a term, because an operation can outlive its abort. */
export class BackupOperator {
  readonly guard: HangGuard;
  readonly #ports: BackupLoopPorts;
  /** By destination. A lock is held until its operation has returned. */
  readonly #locks = new KeyedMutex();
  readonly #statusLocks = new KeyedMutex();

  constructor(ports: BackupLoopPorts) {
    this.#ports = ports;
    this.guard = new HangGuard(ports.clock, ports.timers);
  }

  async run<T>(
    place: string,
    options: OperationOptions,
    work: (operation: BackupOperation) => Promise<T>,
  ): Promise<T> {
    const ports = this.#ports;
    const { plan = ports.view(requireBackupPlan), passphrase = plan.passphrase, job } = options;
    const spec = destinationsOf(plan).get(place);
    if (spec === undefined) {
      throw new SwarmError('failed_precondition', 'the backup schedule has changed; try again');
    }
    return this.guard.run(place, options.signal, (signal, keepAlive) => {
      const onProgress = (bytes: number, current?: string): void => {
        keepAlive();
        addProgress(job, bytes, current);
      };
      const start = async (): Promise<T> => {
        signal.throwIfAborted();
        const destination = ports.open({ place: spec, passphrase, signal, onProgress });
        return work({
          ports,
          plan,
          place,
          destination,
          signal,
          withStatusLock: (change) => this.#statusLocks.run(place, change),
        });
      };
      return options.isConcurrent === true ? start() : this.#locks.run(place, start);
    });
  }
}
