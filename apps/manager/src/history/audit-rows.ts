import type { AuditView } from '@skep/contract';
import { defined } from '@skep/kernel';
import type { AuditRecord, HistoryEntry } from '@skep/model';

import { historyId } from '../views/views.ts';
import type { AuditEntry } from './generated/client.ts';
import type { HistoryCipher } from './history-cipher.ts';

/** Selects the columns of `audit_entry` under their Prisma names. */
export const AUDIT_COLUMNS = `log_index AS "logIndex", seq, at, actor_name AS "actorName", actor_from AS "actorFrom",
  actor_via AS "actorVia", action, target_kind AS "targetKind", target_id AS "targetId", target_name AS "targetName",
  outcome, detail, request_id AS "requestId", project, identity, changes, chain`;

/** The driver returns 64-bit integers as text. */
export type AuditRow = Omit<AuditEntry, 'clusterId' | 'logIndex'> & {
  readonly logIndex: bigint | string;
};

export type IndexedAudit = Omit<HistoryEntry, 'id' | 'record'> & { readonly record: AuditRecord };

/** Decrypts a row. Damaged changes or links are left out, which the verification reports. */
export function auditOfRow(stored: AuditRow, cipher: HistoryCipher): IndexedAudit {
  const row: AuditRow & Pick<AuditRecord, 'detailParts'> = cipher.decrypt(stored);
  const { user, credential } = (row.identity ?? {}) as Pick<AuditRecord, 'user' | 'credential'>;
  const record: AuditRecord = defined({
    type: 'audit',
    atMs: row.at.getTime(),
    actor: { name: row.actorName, from: row.actorFrom, via: row.actorVia as AuditRecord['actor']['via'] },
    user,
    credential,
    action: row.action,
    target: defined({
      kind: row.targetKind,
      id: row.targetId ?? undefined,
      name: row.targetName ?? undefined,
    }),
    project: row.project ?? undefined,
    outcome: row.outcome as AuditRecord['outcome'],
    detail: row.detail ?? undefined,
    detailParts: row.detailParts,
    ...(cipher.decryptJson(row.changes, 'changes') as Pick<AuditRecord, 'changes' | 'hasMoreChanges'>),
    requestId: row.requestId,
  });
  const chain = cipher.decryptJson(row.chain, 'chain') as HistoryEntry['chain'];
  return { logIndex: Number(row.logIndex), seq: row.seq, record, ...(chain && { chain }) };
}

export function toAuditView({ logIndex, seq, record, chain }: IndexedAudit): AuditView {
  const { type: _type, startsChain: _startsChain, ...fields } = record;
  return { id: historyId(logIndex, seq), logIndex, seq, ...fields, ...(chain && { chain }) };
}
