import { createHash } from 'node:crypto';

import { Controller, Inject } from '@nestjs/common';
import type { BackupView, RequestOf, UnlockKeyView } from '@skep/contract';
import { replaceUnlockKey, type ControlPlane } from '@skep/controlplane';
import type { Clock, RandomBytes } from '@skep/kernel';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';

import { AuditLog } from '../../audit/audit-log.ts';
import { Writer } from '../../audit/writer.ts';
import { CLOCK, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { HistorySaver } from '../../history/history-saver.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toHistoryView } from './backup-views.ts';

/** REST endpoints for disaster recovery: the unlock key and a backup of the state. */
@Controller()
export class RecoveryController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(HistorySaver) private readonly history: HistorySaver,
  ) {}

  @Handles('getUnlockKey')
  async getUnlockKey(@From() caller: Caller): Promise<UnlockKeyView> {
    await this.auditLog.recordDisclosure(caller, 'unlockKey.read');
    return this.controlPlane.view((tx) => ({ unlockKey: requireCluster(tx).unlockKey ?? null }));
  }

  @Handles('rotateUnlockKey')
  async rotateUnlockKey(@From() caller: Caller): Promise<UnlockKeyView> {
    const { value } = await this.writer.write(
      caller,
      { action: 'unlockKey.rotate', target: { kind: 'cluster' } },
      (tx) => replaceUnlockKey(tx, requireCluster(tx), this.randomBytes),
    );
    return { unlockKey: value };
  }

  @Handles('backupCluster')
  async backup(@Input() { body }: RequestOf<'backupCluster'>, @From() caller: Caller): Promise<BackupView> {
    const history = await this.history.copy();
    const createdAtMs = this.clock.nowMs();
    const { file, rev } = await this.controlPlane.backup(body.passphrase, history.file);
    await this.auditLog.recordDisclosure(caller, 'cluster.backup', `state of index ${String(rev)}`);
    return {
      clusterId: this.controlPlane.status().clusterId,
      rev,
      createdAtMs,
      sizeBytes: file.byteLength,
      sha256: createHash('sha256').update(file).digest('hex'),
      data: Buffer.from(file).toString('base64'),
      ...(history.saved === undefined ? {} : { history: toHistoryView(history.saved) }),
    };
  }
}
