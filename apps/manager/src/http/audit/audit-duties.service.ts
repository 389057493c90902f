import { Inject, Injectable } from '@nestjs/common';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import {
  auditForwarderLoop,
  sendAuditEntries,
  type AuditForwarderLoop,
  type ForwardedEntry,
} from '@skep/controlplane/audit-forwarding';
import { expiredBeforeMsOf, type AuditDestination } from '@skep/model';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';

import { AuditLog } from '../../audit/audit-log.ts';
import { Duties } from '../../core/duties.ts';
import { CONTROL_PLANE, DATABASE } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { toAuditView } from '../../history/audit-rows.ts';
import { AuditTable } from '../../history/audit-table.ts';
import type { Database } from '../../history/database.ts';
import { removeHistoryBefore } from '../../history/history-retention.ts';
import { RetentionPruner } from '../../history/retention-pruner.ts';

/** Runs the forwarding of the audit log on the leader, and the retention of the history on every manager. */
@Injectable()
export class AuditDuties {
  readonly forwarder: AuditForwarderLoop;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Duties) private readonly duties: Duties,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(AuditTable) table: AuditTable,
    @Inject(DATABASE) database: Database,
    @Inject(FindingsService) findings: FindingsService,
  ) {
    this.forwarder = duties.add(
      auditForwarderLoop({
        ...duties.ports,
        historyAfter: (afterIndex, limit) => controlPlane.historyAfter(afterIndex, limit),
        auditHead: () => controlPlane.auditHead(),
        readStored: (after, limit) => table.after(after, limit),
        send: (destination, entries) => this.#send(destination, entries),
      }),
    );
    const common = { clock: duties.ports.clock, isAvailable: () => database.reason === undefined };
    const newAuditPruner = (): RetentionPruner =>
      new RetentionPruner({
        ...common,
        intervalMs: 60_000,
        expiredBeforeMs: (nowMs) =>
          expiredBeforeMsOf(
            { retentionDays: controlPlane.view((tx) => tx.cluster()?.audit?.retentionDays) },
            nowMs,
          ),
        removeBefore: (atMs, limit) => table.removeBefore(atMs, limit),
      });
    const newHistoryPruner = (): RetentionPruner =>
      new RetentionPruner({
        ...common,
        intervalMs: 3_600_000,
        expiredBeforeMs: (nowMs) => {
          const retentionMs = controlPlane.view((tx) => tx.cluster()?.historyRetentionMs) ?? 0;
          return retentionMs === 0 ? undefined : nowMs - retentionMs;
        },
        removeBefore: (atMs, limit) => removeHistoryBefore({ controlPlane, database }, atMs, limit),
      });
    duties.add(new ControllerLoop(duties.ports, newAuditPruner), 'any');
    duties.add(new ControllerLoop(duties.ports, newHistoryPruner), 'any');
    findings.addSource(() => ({ auditForwarding: this.forwarder.current?.list() }));
  }

  async #send(destination: AuditDestination, entries: readonly ForwardedEntry[]): Promise<void> {
    const { name, protocol, host } = destination;
    const auditUse = (error?: unknown): void => {
      if (protocol === 'webhook') {
        const target = { kind: 'auditDestination', name };
        void this.auditLog.recordRepeatedCredentialUse({ target, sentTo: host, error });
      }
    };
    const origin = { cluster: this.controlPlane.view(requireCluster), hostname: this.duties.ports.hostname };
    try {
      await sendAuditEntries(destination, entries.map(toAuditView), origin);
      auditUse();
    } catch (error) {
      auditUse(error);
      throw error;
    }
  }
}
