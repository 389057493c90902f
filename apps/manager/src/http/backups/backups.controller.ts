import { Controller, Inject } from '@nestjs/common';

import type { BackupScheduleView, RequestOf, ResponseOf } from '@skep/contract';
import { assertVolumeBackupsSupported, type ControlPlane, type UpdateContext } from '@skep/controlplane';
import { requireBackupPlan } from '@skep/controlplane/backups';
import { withTimeout } from '@skep/io/timers';
import { defined, type Clock } from '@skep/kernel';
import { formatBackupDestination, type BackupPlan } from '@skep/model';
import { newestBackupsFirst, nextBackupTime } from '@skep/orchestrator';
import { removeBackupPlan, setBackupPlan } from '@skep/orchestrator/control/backup';

import { AuditLog } from '../../audit/audit-log.ts';
import { Writer, toUpdateContext } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toJobView, toRecordView, toScheduleSettings, toStoredTiming } from './backup-views.ts';

/** Shorter than the 30 seconds for which a follower waits for the leader. */
const RESPONSE_MS = 25_000;
const STILL_RUNNING =
  'the operation is still running after 25 seconds and continues; "swarm backup ls" shows the result';

@Controller()
export class BackupsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('getBackupSchedule')
  schedule(): ResponseOf<'getBackupSchedule'> {
    const [plan] = this.controlPlane.view((tx) => tx.list('backupPlan'));
    return { schedule: plan === undefined ? null : this.#toView(plan) };
  }

  @Handles('putBackupSchedule')
  async set(
    @Input() { body }: RequestOf<'putBackupSchedule'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'putBackupSchedule'>> {
    const { destination, frequency, retention, ...rest } = body;
    if (body.volumes !== undefined) {
      this.controlPlane.view(assertVolumeBackupsSupported);
    }
    const warnings = await withTimeout(
      this.controlPlane.backups.probe(destination),
      RESPONSE_MS,
      `${formatBackupDestination(destination)} did not respond within 25 seconds; nothing was changed`,
    );
    const { value, rev } = await this.writer.write(
      caller,
      {
        action: 'backupSchedule.set',
        target,
        detail: ({ place }: BackupPlan) => `to ${formatBackupDestination(place)}`,
      },
      (tx) =>
        setBackupPlan(
          tx,
          { ...rest, place: destination, timing: toStoredTiming(frequency), keep: retention },
          this.ids,
        ),
    );
    return { rev, item: this.#toView(value), ...(warnings.length === 0 ? {} : { warnings }) };
  }

  @Handles('removeBackupSchedule')
  async remove(@From() caller: Caller): Promise<ResponseOf<'removeBackupSchedule'>> {
    const { rev } = await this.writer.write(caller, { action: 'backupSchedule.remove', target }, (tx) =>
      removeBackupPlan(tx),
    );
    return { rev };
  }

  @Handles('listBackups')
  list(): ResponseOf<'listBackups'> {
    return this.controlPlane.view((tx) => ({
      items: newestBackupsFirst(tx.list('backup'), this.clock.nowMs()).map(toRecordView),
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
    const { place } = this.controlPlane.view(requireBackupPlan);
    await this.auditLog.recordDisclosure(caller, 'cluster.backup', `to ${formatBackupDestination(place)}`);
  }

  #toView(plan: BackupPlan): BackupScheduleView {
    const nextAtMs = nextBackupTime(plan, this.clock.nowMs());
    return { ...toScheduleSettings(plan), setAtMs: plan.createdAtMs, nextAtMs };
  }
}

const target = { kind: 'backupSchedule' };
