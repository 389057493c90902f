import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane, UpdateContext } from '@skep/controlplane';
import { withTimeout } from '@skep/io/timers';
import { defined, type Clock } from '@skep/kernel';
import { destinationsOf } from '@skep/orchestrator';
import { requireBackupPlan } from '@skep/orchestrator/features/backups/backup';

import { AuditLog } from '../../audit/audit-log.ts';
import { toUpdateContext } from '../../audit/writer.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { inListOrder, toJobView, toRecordView, withPassphraseMark } from './backup-views.ts';

/** Shorter than the 30 seconds for which a follower waits for the leader. */
export const RESPONSE_MS = 25_000;
const STILL_RUNNING =
  'the operation is still running after 25 seconds and continues; "swarm backup ls" shows the result';

@Controller()
export class BackupsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('listBackups')
  list(@Input() { query: { stack } }: RequestOf<'listBackups'>): ResponseOf<'listBackups'> {
    return this.controlPlane.view((tx) => ({
      items: inListOrder(tx.list('backup'), tx.list('backupPlan')[0], this.clock.nowMs())
        .filter(
          (record) =>
            stack === undefined || [record, ...(record.volumes ?? [])].some((each) => each.stack === stack),
        )
        .map((record) => toRecordView(withPassphraseMark(record, tx.list('backupPlan')[0]))),
      rev: tx.logIndex,
    }));
  }

  @Handles('makeBackup')
  async make(@From() caller: Caller): Promise<ResponseOf<'makeBackup'>> {
    await this.#auditBackup(caller);
    const { done } = this.controlPlane.backups.startJob({ type: 'backup' });
    return { item: toRecordView(await withTimeout(done, RESPONSE_MS, STILL_RUNNING)) };
  }

  @Handles('checkBackup')
  async check(@Input() { body }: RequestOf<'checkBackup'>): Promise<ResponseOf<'checkBackup'>> {
    const { done } = this.controlPlane.backups.startJob({ type: 'check', ...body });
    return { item: toRecordView(await withTimeout(done, RESPONSE_MS, STILL_RUNNING)) };
  }

  @Handles('startBackupJob')
  async startJob(
    @Input() { body }: RequestOf<'startBackupJob'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'startBackupJob'>> {
    if (body.type === 'backup') {
      await this.#auditBackup(caller);
    }
    const { job } = this.controlPlane.backups.startJob(body);
    if (body.type === 'restore-images') {
      await this.auditLog.record(caller, {
        action: 'backupImages.restore',
        target: defined({ kind: 'backup', name: body.name }),
        outcome: 'ok',
        detail: `to ${body.node ?? 'the leader'}`,
      });
    }
    if (body.type === 'drill') {
      await this.auditLog.record(caller, {
        action: 'backup.drill',
        target: defined({ kind: 'backup', name: body.name }),
        outcome: 'ok',
      });
    }
    return { item: toJobView(job) };
  }

  @Handles('getBackupJob')
  job(@Input() { params }: RequestOf<'getBackupJob'>): ResponseOf<'getBackupJob'> {
    return { item: toJobView(this.controlPlane.backups.job(params.job)) };
  }

  @Handles('removeBackup')
  async removeBackup(
    @Input() { params, query }: RequestOf<'removeBackup'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeBackup'>> {
    const force = query.force === true;
    const context: UpdateContext<void> = toUpdateContext(caller, {
      action: 'backup.remove',
      target: { kind: 'backup', name: params.backup },
      detail: () => (force ? 'forced' : undefined),
    });
    const removed = this.controlPlane.backups.remove(params.backup, { force, context });
    return { rev: await withTimeout(removed, RESPONSE_MS, STILL_RUNNING) };
  }

  /** A backup holds every secret, so the request is audited before the backup starts. */
  async #auditBackup(caller: Caller): Promise<void> {
    const places = [...destinationsOf(this.controlPlane.view(requireBackupPlan)).keys()];
    await this.auditLog.recordDisclosure(caller, 'cluster.backup', `to ${places.join(' and ')}`);
  }
}
