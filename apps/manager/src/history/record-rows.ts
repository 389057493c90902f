import { assertNever } from '@skep/kernel';
import type { HistoryEntry, HistoryRecord } from '@skep/model';

import type { HistoryCipher } from './history-cipher.ts';
import { json, sql, type Statement } from './sql.ts';

export type IndexedRecord = Omit<HistoryEntry, 'id'>;

type RecordOf<T extends HistoryRecord['type']> = Extract<HistoryRecord, { type: T }>;

/**
 * Returns idempotent statements that insert the records. Audit entries and events, of which there can be thousands, use
 * one statement each.
 */
export function toStatements(
  clusterId: string,
  entries: readonly IndexedRecord[],
  cipher: HistoryCipher,
): Statement[] {
  const audits: object[] = [];
  const events: object[] = [];
  const others: Statement[] = [];
  for (const { logIndex, seq, record, chain } of entries) {
    switch (record.type) {
      case 'audit':
        audits.push({
          logIndex,
          seq,
          ...toAuditRow(cipher.encrypt(record)),
          ...toAuditExtras(record, chain, cipher),
        });
        break;
      case 'event':
        events.push({ logIndex, seq, ...toEventRow(cipher.encrypt(record)) });
        break;
      case 'serviceRevision':
        others.push(putServiceRevision(clusterId, logIndex, record.spec.name, cipher.encrypt(record)));
        break;
      case 'stackRevision':
        others.push(putStackRevision(clusterId, logIndex, cipher.encrypt(record)));
        break;
      default:
        assertNever(record, 'history record');
    }
  }
  return [
    ...(audits.length === 0 ? [] : [putAudits(clusterId, audits)]),
    ...(events.length === 0 ? [] : [putEvents(clusterId, events)]),
    ...others,
  ];
}

function toAuditRow(record: RecordOf<'audit'>): object {
  const { atMs, actor, action, target, outcome, detail, requestId, project } = record;
  return { at: new Date(atMs), actor, action, target, outcome, detail, requestId, project };
}

function toAuditExtras(
  { user, credential, changes, hasMoreChanges }: RecordOf<'audit'>,
  chain: IndexedRecord['chain'],
  cipher: HistoryCipher,
): object {
  return {
    identity: (user ?? credential) && { user, credential },
    changes: changes && cipher.encryptJson({ changes, hasMoreChanges }, 'changes'),
    chain: chain && cipher.encryptJson(chain, 'chain'),
  };
}

function putAudits(clusterId: string, rows: readonly object[]): Statement {
  return sql`
    INSERT INTO audit_entry
      (cluster_id, log_index, seq, at, actor_name, actor_from, actor_via,
       action, target_kind, target_id, target_name, outcome, detail, request_id, project, identity, changes, chain)
    SELECT ${clusterId}, "logIndex", seq, at, actor->>'name', actor->>'from', actor->>'via',
       action, target->>'kind', target->>'id', target->>'name', outcome, detail, "requestId", project,
       identity, changes, chain
    FROM jsonb_to_recordset(${json(rows)}::jsonb) AS part
      ("logIndex" bigint, seq int, at timestamptz, actor jsonb, action text, target jsonb, outcome text, detail text, "requestId" text,
       project text, identity jsonb, changes text, chain text)
    ON CONFLICT DO NOTHING`;
}

function toEventRow(record: RecordOf<'event'>): object {
  const { atMs, action, severity, target, message, attributes, project } = record;
  return { at: new Date(atMs), action, severity, target, message, attributes, project };
}

function putEvents(clusterId: string, rows: readonly object[]): Statement {
  return sql`
    INSERT INTO cluster_event
      (cluster_id, log_index, seq, at, action, severity, target_kind, target_id, target_name, message, attributes, project)
    SELECT ${clusterId}, "logIndex", seq, at, action, severity, target->>'kind', target->>'id', target->>'name', message, attributes, project
    FROM jsonb_to_recordset(${json(rows)}::jsonb) AS part
      ("logIndex" bigint, seq int, at timestamptz, action text, severity text, target jsonb, message text, attributes jsonb, project text)
    ON CONFLICT DO NOTHING`;
}

/** A later entry may rewrite a revision (scaling keeps the task version). The latest write wins. */
function putServiceRevision(
  clusterId: string,
  logIndex: number,
  serviceName: string,
  record: RecordOf<'serviceRevision'>,
): Statement {
  const { actor, spec } = record;
  return sql`
    INSERT INTO service_revision
      (cluster_id, service_id, revision, service_name, log_index, at, actor_name, actor_from, actor_via, spec, message)
    VALUES
      (${clusterId}, ${record.serviceId}, ${record.revision}, ${serviceName}, ${logIndex},
       ${new Date(record.atMs)}, ${actor.name}, ${actor.from}, ${actor.via},
       ${json(spec)}::jsonb, ${record.message ?? null})
    ON CONFLICT (cluster_id, service_id, revision) DO UPDATE SET
      service_name = EXCLUDED.service_name, log_index = EXCLUDED.log_index, at = EXCLUDED.at,
      actor_name = EXCLUDED.actor_name, actor_from = EXCLUDED.actor_from, actor_via = EXCLUDED.actor_via,
      spec = EXCLUDED.spec, message = EXCLUDED.message
    WHERE service_revision.log_index < EXCLUDED.log_index`;
}

function putStackRevision(clusterId: string, logIndex: number, record: RecordOf<'stackRevision'>): Statement {
  return sql`
    INSERT INTO stack_revision
      (cluster_id, stack_id, revision, stack_name, log_index, at, deployed_by, source, variables, message)
    VALUES
      (${clusterId}, ${record.stackId}, ${record.revision}, ${record.stackName}, ${logIndex},
       ${new Date(record.atMs)}, ${record.deployedBy}, ${record.source},
       ${record.variables === undefined ? null : json(record.variables)}::jsonb, ${record.message ?? null})
    ON CONFLICT DO NOTHING`;
}
