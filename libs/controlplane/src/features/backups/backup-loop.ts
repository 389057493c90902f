import { SwarmError } from '@skep/kernel';
import type { BackupDamage } from '@skep/orchestrator';

import { ControllerLoop } from '../../consensus/leadership/controller.ts';
import type { RemoveBackupOptions } from './backup-cleanup.ts';
import { BackupController, type BackupJobRequest } from './backup-controller.ts';
import { BackupOperator } from './backup-operator.ts';
import type { BackupLoopPorts } from './backup-ports.ts';
import type { HangGuard } from './hang-guard.ts';
import type { BackupJob, StartedJob } from './job-queue.ts';

/** Runs a {@link BackupController} per term, and routes requests to the current one. */
export class BackupLoop extends ControllerLoop<BackupController> {
  /** Also guards the operations that run outside the queue. */
  readonly guard: HangGuard;

  constructor(ports: BackupLoopPorts) {
    const operator = new BackupOperator(ports);
    super(ports, (term) => new BackupController(ports, term, operator));
    this.guard = operator.guard;
  }

  /** Queues a job. @throws SwarmError `not_found`, `failed_precondition`, `unavailable`. */
  startJob(request: BackupJobRequest): StartedJob {
    return this.#controller().startJob(request);
  }

  /** @throws SwarmError `not_found`. */
  job(id: string): BackupJob {
    const job = this.current?.job(id);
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
    return this.#controller().remove(name, options);
  }

  /** Records the damage that a restore has found. It does not wait for queued jobs. */
  async markDamage(place: string, backup: string, damage: BackupDamage): Promise<void> {
    return this.#controller().markDamage(place, backup, damage);
  }

  #controller(): BackupController {
    if (this.current === undefined) {
      throw new SwarmError('unavailable', 'this manager is not running backups right now; try again');
    }
    return this.current;
  }
}
