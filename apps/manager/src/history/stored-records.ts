import { isSwarmError } from '@skep/kernel';
import type { Actor, AuditRecord, EventRecord, ServiceSpec } from '@skep/model';

import { AUDIT_COLUMNS, auditOfRow, type AuditRow } from './audit-rows.ts';
import type { Executor } from './database.ts';
import type { AuditEntry, ClusterEvent, ServiceRevision, StackRevision } from './generated/client.ts';
import type { HistoryCipher } from './history-cipher.ts';
import { newestFirst } from './history-copy.ts';
import type { IndexedRecord } from './record-rows.ts';
import type { Statement } from './sql.ts';

/** Rows per fetch. Compose files can be large. */
const PAGE = { short: 1000, spec: 100, text: 10 };

const POSITION = 'log_index AS "logIndex", at';
const ACTOR = 'actor_name AS "actorName", actor_from AS "actorFrom", actor_via AS "actorVia"';
const TARGET = 'target_kind AS "targetKind", target_id AS "targetId", target_name AS "targetName"';

/** Yields all rows of a cluster as log records, newest first, within one transaction. */
export function storedRecords(
  tx: Executor,
  clusterId: string,
  cipher: HistoryCipher,
): AsyncGenerator<IndexedRecord, void, void> {
  const ofCluster = (text: string): Statement => ({ text, values: [clusterId] });
  const audit = ofCluster(`
    SELECT ${AUDIT_COLUMNS}
    FROM audit_entry WHERE cluster_id = $1 ORDER BY log_index DESC, seq DESC`);
  const events = ofCluster(`
    SELECT ${POSITION}, seq, ${TARGET}, action, severity, message, attributes, project
    FROM cluster_event WHERE cluster_id = $1 ORDER BY log_index DESC, seq DESC`);
  // No index has this order. Only the keys are sorted, because specs and compose files are large.
  const services = ofCluster(`
    SELECT ${POSITION}, ${ACTOR}, service_id AS "serviceId", revision, spec, message
    FROM (
      SELECT service_id AS id, revision AS number FROM service_revision
      WHERE cluster_id = $1 ORDER BY log_index DESC OFFSET 0
    ) AS newest, LATERAL (
      SELECT * FROM service_revision AS whole
      WHERE whole.cluster_id = $1 AND whole.service_id = id AND whole.revision = number OFFSET 0
    ) AS whole`);
  const stacks = ofCluster(`
    SELECT ${POSITION}, stack_id AS "stackId", stack_name AS "stackName", revision, deployed_by AS "deployedBy",
      source, variables, message
    FROM (
      SELECT stack_id AS id, revision AS number FROM stack_revision
      WHERE cluster_id = $1 ORDER BY log_index DESC OFFSET 0
    ) AS newest, LATERAL (
      SELECT * FROM stack_revision AS whole
      WHERE whole.cluster_id = $1 AND whole.stack_id = id AND whole.revision = number OFFSET 0
    ) AS whole`);
  return newestFirst([
    rowsOf(tx, cipher, {
      name: 'audits',
      query: audit,
      page: PAGE.short,
      toEntry: (row: AuditRow) => auditOfRow(row, cipher),
    }),
    rowsOf(tx, cipher, { name: 'events', query: events, page: PAGE.short, toEntry: atPosition(toEvent) }),
    rowsOf(tx, cipher, {
      name: 'services',
      query: services,
      page: PAGE.spec,
      toEntry: atPosition(toServiceRevision),
    }),
    rowsOf(tx, cipher, {
      name: 'stacks',
      query: stacks,
      page: PAGE.text,
      toEntry: atPosition(toStackRevision),
    }),
  ]);
}

interface Table<Row> {
  /** The name of the server-side cursor, which sorts once and returns pages. */
  readonly name: string;
  readonly query: Statement;
  readonly page: number;
  readonly toEntry: (row: Row & RowPosition) => IndexedRecord;
}

/** The driver returns 64-bit integers as text. */
interface RowPosition {
  readonly logIndex: string;
  readonly seq?: number;
}

function atPosition<Row>(toRecord: (row: Row) => IndexedRecord['record']): Table<Row>['toEntry'] {
  return (row) => ({ logIndex: Number(row.logIndex), seq: row.seq ?? 0, record: toRecord(row) });
}

async function* rowsOf<Row extends object>(
  tx: Executor,
  cipher: HistoryCipher,
  { name, query, page, toEntry }: Table<Row>,
): AsyncGenerator<IndexedRecord, void, void> {
  await tx.rows({ ...query, text: `DECLARE ${name} NO SCROLL CURSOR FOR ${query.text}` });
  for (;;) {
    const rows = await tx.rows<Row & RowPosition>({ text: `FETCH ${String(page)} FROM ${name}`, values: [] });
    for (const row of rows) {
      const plain = decryptIfIntact(cipher, row);
      if (plain !== undefined) {
        yield toEntry(plain);
      }
    }
    if (rows.length < page) {
      return;
    }
  }
}

/** One damaged revision must not keep the rest of the history out of the backup. */
function decryptIfIntact<Row extends object>(cipher: HistoryCipher, row: Row): Row | undefined {
  try {
    return cipher.decrypt(row);
  } catch (error) {
    if (isSwarmError(error, 'data_loss')) {
      return undefined;
    }
    throw error;
  }
}

function toEvent(row: ClusterEvent): IndexedRecord['record'] {
  return {
    type: 'event',
    atMs: row.at.getTime(),
    action: row.action,
    severity: row.severity as EventRecord['severity'],
    target: toTarget(row),
    message: row.message,
    ...(row.attributes === null ? {} : { attributes: row.attributes as Record<string, string> }),
    ...projectField(row),
  };
}

function toServiceRevision(
  row: Omit<ServiceRevision, 'revision'> & { readonly revision: string },
): IndexedRecord['record'] {
  return {
    type: 'serviceRevision',
    atMs: row.at.getTime(),
    actor: toActor(row),
    serviceId: row.serviceId,
    revision: Number(row.revision),
    spec: row.spec as ServiceSpec,
    ...(row.message === null ? {} : { message: row.message }),
  };
}

function toStackRevision(row: StackRevision): IndexedRecord['record'] {
  const { stackId, stackName, revision, source, deployedBy } = row;
  return {
    type: 'stackRevision',
    atMs: row.at.getTime(),
    stackId,
    stackName,
    revision,
    source,
    deployedBy,
    ...(row.variables === null ? {} : { variables: row.variables as Record<string, string> }),
    ...(row.message === null ? {} : { message: row.message }),
  };
}

function toActor({
  actorName,
  actorFrom,
  actorVia,
}: Pick<AuditEntry, 'actorName' | 'actorFrom' | 'actorVia'>): Actor {
  return { name: actorName, from: actorFrom, via: actorVia as Actor['via'] };
}

export function toTarget({
  targetKind,
  targetId,
  targetName,
}: Pick<AuditEntry, 'targetKind' | 'targetId' | 'targetName'>): AuditRecord['target'] {
  return {
    kind: targetKind,
    ...(targetId === null ? {} : { id: targetId }),
    ...(targetName === null ? {} : { name: targetName }),
  };
}

export function projectField({ project }: Pick<AuditEntry, 'project'>): Pick<AuditRecord, 'project'> {
  return project === null ? {} : { project };
}
