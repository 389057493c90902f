import type { UsageKind } from '@skep/controlplane/usage-history';
import { SwarmError } from '@skep/kernel';
import type { Actor, AuditRecord, HistoryEntry } from '@skep/model';

import type { FakeManager } from '../../../manager/test/fake-cluster.ts';
import type { TestApiServerOptions } from '../../../manager/test/test-api-server.ts';

type HistoryCipher = ReturnType<FakeManager['historyCipher']>;
type Database = NonNullable<TestApiServerOptions['database']>;
type Client = Parameters<Parameters<Database['query']>[0]>[0];
type Statement = Parameters<Database['rows']>[0];
type Row<T extends 'auditEntry' | 'clusterEvent' | 'serviceRevision' | 'stackRevision'> = Awaited<
  ReturnType<Client[T]['findMany']>
>[number];
type Fields = Readonly<Record<string, unknown>>;

interface FindArgs {
  readonly where?: Fields;
  readonly orderBy?: Fields | readonly Fields[];
  readonly take?: number;
}

/** A query for the hourly usage of one object. */
export interface HourlyUsageQuery {
  readonly kind: UsageKind;
  readonly targetId: string;
  readonly from: Date;
  readonly until: Date;
}

interface HourlyUsage {
  readonly at: Date;
  readonly figures: Readonly<Record<string, readonly [number, number]>>;
}

/**
 * An in-memory history database whose tables are derived from the store's records. Unlike PostgreSQL, it starts
 * instantly, and tests can make it unavailable.
 */
export class FakeHistory {
  isDown = false;
  hourlyUsage: (wanted: HourlyUsageQuery) => readonly HourlyUsage[] = () => [];
  readonly #clusterId: string;
  readonly #read: () => readonly HistoryEntry[];
  readonly #cipher: () => HistoryCipher;

  constructor(manager: FakeManager) {
    this.#clusterId = manager.cluster.clusterId;
    this.#read = () => manager.historyAfter(0, Number.POSITIVE_INFINITY);
    this.#cipher = () => manager.historyCipher();
  }

  get state(): Database['state'] {
    return this.isDown ? 'down' : 'ok';
  }

  get reason(): string | undefined {
    return this.isDown ? 'the history database is unavailable' : undefined;
  }

  onChange(): () => void {
    return () => undefined;
  }

  async query<T>(work: (client: Client) => Promise<T>): Promise<T> {
    this.#assertUp();
    const tables = tablesOf(this.#clusterId, this.#read(), this.#cipher());
    const client = Object.fromEntries(Object.entries(tables).map(([name, rows]) => [name, new Table(rows)]));
    return work(client as unknown as Client);
  }

  /** Handles the manager's only raw SQL query, for hourly usage. */
  async rows({ text, values }: Statement): Promise<readonly object[]> {
    await Promise.resolve();
    this.#assertUp();
    if (!text.includes('SELECT at, figures FROM usage_hour')) {
      return [];
    }
    const [, kind, targetId, from, until] = values as readonly [string, UsageKind, string, Date, Date];
    return this.hourlyUsage({ kind, targetId, from, until });
  }

  /** A backup reads the history in a transaction, and finds no rows. */
  transaction<T>(work: (tx: FakeHistory) => Promise<T>): Promise<T> {
    return work(this);
  }

  #assertUp(): void {
    if (this.reason !== undefined) {
      throw new SwarmError('unavailable', this.reason, { details: { dependency: 'db' } });
    }
  }

  /** Returns this object with the type that the edge expects. */
  asDatabase(): Database {
    return this as unknown as Database;
  }
}

/** The subset of a Prisma model that the manager uses. */
class Table {
  readonly #rows: readonly Fields[];

  constructor(rows: readonly Fields[]) {
    this.#rows = rows;
  }

  findMany({ where = {}, orderBy = [], take }: FindArgs): Promise<readonly Fields[]> {
    const keys = [orderBy].flat().flatMap((part) => Object.keys(part));
    const found = this.#rows.filter((row) => matches(row, where));
    return Promise.resolve(found.toSorted((a, b) => newestFirst(a, b, keys)).slice(0, take));
  }

  async count({ where = {} }: FindArgs): Promise<number> {
    return (await this.findMany({ where })).length;
  }

  /** `where` has a single compound key, whose value holds the key's columns. */
  async findUnique({ where = {} }: FindArgs): Promise<Fields | null> {
    return (await this.findMany({ where: Object.values(where)[0] as Fields }))[0] ?? null;
  }
}

function newestFirst(a: Fields, b: Fields, keys: readonly string[]): number {
  for (const key of keys) {
    const [left, right] = [a[key] as bigint | number, b[key] as bigint | number];
    if (left !== right) {
      return left > right ? -1 : 1;
    }
  }
  return 0;
}

function matches(row: Fields, where: Fields): boolean {
  return Object.entries(where).every(([key, condition]) => {
    if (key === 'AND' || key === 'OR') {
      const parts = condition as readonly Fields[];
      return key === 'AND'
        ? parts.every((part) => matches(row, part))
        : parts.some((part) => matches(row, part));
    }
    if (typeof condition !== 'object' || condition === null) {
      return row[key] === condition;
    }
    const { path, ...bounds } = condition as Fields;
    const value =
      path === undefined ? row[key] : (row[key] as Fields | null)?.[(path as readonly string[]).join('.')];
    return Object.entries(bounds).every(([operator, bound]) => evaluate(value, operator, bound));
  });
}

function evaluate(value: unknown, operator: string, bound: unknown): boolean {
  switch (operator) {
    case 'lt':
      return (value as bigint) < (bound as bigint);
    case 'gte':
      return (value as bigint) >= (bound as bigint);
    case 'equals':
      return value === bound;
    case 'in':
      return (bound as readonly unknown[]).includes(value);
    case 'startsWith':
      return String(value).startsWith(String(bound));
    case 'contains':
      return String(value).includes(String(bound));
    default:
      throw new Error(`the history in memory does not know ${operator}`);
  }
}

interface Tables {
  readonly auditEntry: Row<'auditEntry'>[];
  readonly clusterEvent: Row<'clusterEvent'>[];
  readonly serviceRevision: Row<'serviceRevision'>[];
  readonly stackRevision: Row<'stackRevision'>[];
}

function tablesOf(clusterId: string, history: readonly HistoryEntry[], cipher: HistoryCipher): Tables {
  const tables: Tables = { auditEntry: [], clusterEvent: [], serviceRevision: [], stackRevision: [] };
  for (const { logIndex, seq, record, chain } of history) {
    const common = { clusterId, logIndex: BigInt(logIndex), at: new Date(record.atMs) };
    switch (record.type) {
      case 'audit': {
        const {
          action,
          outcome,
          requestId,
          detail = null,
          project = null,
          user,
          credential,
          changes,
          hasMoreChanges,
        } = record;
        const rest = { action, outcome, requestId, detail, detailParts: record.detailParts, seq, project };
        const added = {
          identity: { user, credential },
          changes: cipher.encryptJson({ changes, hasMoreChanges }, 'changes'),
          chain: chain === undefined ? null : cipher.encryptJson(chain, 'chain'),
        };
        tables.auditEntry.push({
          ...common,
          ...rest,
          ...added,
          ...actorOf(record.actor),
          ...targetOf(record.target),
        });
        break;
      }
      case 'event': {
        const { action, severity, message, attributes = null, project = null } = record;
        const rest = { action, severity, message, attributes, seq, project };
        tables.clusterEvent.push({ ...common, ...rest, ...targetOf(record.target) });
        break;
      }
      case 'serviceRevision': {
        const { serviceId, spec, message = null } = record;
        const revision = BigInt(record.revision);
        const rest = { serviceId, serviceName: spec.name, revision, spec, message };
        const existing = tables.serviceRevision.findIndex(
          (row) => row.serviceId === serviceId && row.revision === revision,
        );
        tables.serviceRevision.splice(existing, existing === -1 ? 0 : 1);
        tables.serviceRevision.push({ ...common, ...rest, ...actorOf(record.actor) });
        break;
      }
      case 'stackRevision': {
        const encrypted = cipher.encrypt(record);
        const { type: _type, atMs: _atMs, variables = null, message = null, ...rest } = encrypted;
        tables.stackRevision.push({ ...common, ...rest, variables, message });
        break;
      }
    }
  }
  return tables;
}

function actorOf({ name, from, via }: Actor) {
  return { actorName: name, actorFrom: from, actorVia: via };
}

function targetOf({ kind, id, name }: AuditRecord['target']) {
  return { targetKind: kind, targetId: id ?? null, targetName: name ?? null };
}
