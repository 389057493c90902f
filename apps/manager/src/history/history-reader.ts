import { Inject, Injectable } from '@nestjs/common';

import { type EventView, type RequestOf, type ResponseOf, type ServiceRevisionView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, defined } from '@skep/kernel';
import { STACK_LABEL, Actor, DEFAULT_PROJECT, EventRecord, ServiceSpec } from '@skep/model';
import { canSeeStack, couldSee, type ReadTx } from '@skep/store';

import { historyProjects, scopedStack } from '../access/scoped-state.ts';
import { CONTROL_PLANE, DATABASE } from '../core/tokens.ts';
import { historyId } from '../views/views.ts';
import { auditOfRow, toAuditView } from './audit-rows.ts';
import { historyCipherOf } from './cluster-cipher.ts';
import type { Database } from './database.ts';
import type { Prisma } from './generated/client.ts';
import { nextOf, parseCursor, parseRevisionCursor } from './history-cursor.ts';
import { assertRedacted } from './migrations/data-migrations.ts';
import { releaseLabels } from './release-labels.ts';
import { eventsOfStore, type EventQuery, type ProjectFilter } from './store-events.ts';
import { projectField, toTarget } from './stored-records.ts';

const LIMIT_DEFAULT = 100;
const LABELLED_REVISIONS_MAX = 1000;
/** The number of recent log entries that are searched for a node's events. */
const NODE_SCAN_MAX = 1_000_000;
/** Records of the store that are read while the database is down. */
const STORE_SCAN_MAX = 10_000;
/** The number of a user's latest revisions that are scanned to find their services. */
const OWN_REVISIONS_MAX = 1000;

type AuditQuery = RequestOf<'listAudit'>['query'] & ProjectFilter;
type HistoryQuery = EventQuery | AuditQuery;

/** Reads the history from the database. While the database is down, recent events come from the store. */
@Injectable()
export class HistoryReader {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(DATABASE) private readonly database: Database,
  ) {}

  /**
   * Lists the events that the current request may see. `changedBy` restricts them to services that this actor has
   * changed.
   */
  async events(query: EventQuery, changedBy?: string): Promise<ResponseOf<'listEvents'>> {
    const stack = scopedStack();
    const page = await this.#events({ projects: historyProjects(), ...query, namePrefix: stack }, changedBy);
    return stack === undefined
      ? page
      : {
          ...page,
          items: this.controlPlane.view((tx) => page.items.filter((event) => isOfStack(tx, event))),
        };
  }

  async #events(query: EventQuery, changedBy?: string): Promise<ResponseOf<'listEvents'>> {
    const limit = query.limit ?? LIMIT_DEFAULT;
    if (this.database.reason !== undefined) {
      return eventsOfStore(this.controlPlane.historyAfter(0, STORE_SCAN_MAX), query, { changedBy, limit });
    }
    const ids = changedBy === undefined ? undefined : await this.#servicesOf(changedBy);
    const rows = await this.database.query((client) =>
      client.clusterEvent.findMany({
        where: {
          ...this.#where(query),
          ...(query.severity === undefined ? {} : { severity: { in: query.severity } }),
          ...(query.node === undefined ? {} : this.#onNode(query.node)),
          ...(query.namePrefix === undefined ? {} : { targetName: { startsWith: query.namePrefix } }),
          ...(ids === undefined ? {} : { targetId: { in: ids } }),
        },
        orderBy: [{ logIndex: 'desc' }, { seq: 'desc' }],
        take: limit + 1,
      }),
    );
    const items = this.#decrypt(rows.slice(0, limit)).map((row): EventView => ({
      id: historyId(Number(row.logIndex), row.seq),
      logIndex: Number(row.logIndex),
      seq: row.seq,
      atMs: row.at.getTime(),
      action: row.action,
      severity: EventRecord.shape.severity.parse(row.severity),
      target: toTarget(row),
      message: row.message,
      ...(row.attributes === null ? {} : { attributes: row.attributes as Record<string, string> }),
      ...projectField(row),
    }));
    return { items, ...nextOf(items.at(-1)?.id, rows.length > limit), source: 'database' };
  }

  /** @throws SwarmError `unavailable` while there is no database. */
  async audit(request: AuditQuery): Promise<ResponseOf<'listAudit'>> {
    const query = { projects: historyProjects(), ...request };
    const limit = query.limit ?? LIMIT_DEFAULT;
    const rows = await this.database.query((client) =>
      client.auditEntry.findMany({
        where: {
          ...this.#where(query),
          ...(query.actor === undefined ? {} : { actorName: { contains: query.actor } }),
          ...(query.user === undefined ? {} : { identity: { path: ['user', 'name'], equals: query.user } }),
          ...(query.credential === undefined
            ? {}
            : { OR: [{ identity: { path: ['credential', 'id'], string_starts_with: query.credential } }] }),
          ...(query.outcome === undefined ? {} : { outcome: query.outcome }),
        },
        orderBy: [{ logIndex: 'desc' }, { seq: 'desc' }],
        take: limit + 1,
      }),
    );
    const cipher = historyCipherOf(this.controlPlane);
    const items = rows.slice(0, limit).map((row) => toAuditView(auditOfRow(row, cipher)));
    return { items, ...nextOf(items.at(-1)?.id, rows.length > limit), source: 'database' };
  }

  /** Returns the services that an actor changed most recently. */
  async #servicesOf(actorName: string): Promise<string[]> {
    const clusterId = this.#clusterId();
    const rows = await this.database.query((client) =>
      client.serviceRevision.findMany({
        where: { clusterId, actorName },
        select: { serviceId: true },
        orderBy: { logIndex: 'desc' },
        take: OWN_REVISIONS_MAX,
      }),
    );
    return [...new Set(rows.map(({ serviceId }) => serviceId))];
  }

  /** Lists the revisions of a service's spec, newest first. */
  async serviceRevisions(
    serviceId: string,
    query: RequestOf<'listServiceRevisions'>['query'],
  ): Promise<ResponseOf<'listServiceRevisions'>> {
    const limit = query.limit ?? LIMIT_DEFAULT;
    const before = query.cursor === undefined ? undefined : parseRevisionCursor(query.cursor);
    const where = defined<Prisma.ServiceRevisionWhereInput>({
      clusterId: this.#clusterId(),
      serviceId,
      revision: before === undefined ? undefined : { lt: BigInt(before) },
    });
    const { count, rows } = await this.database.query(async (client) => ({
      count: await client.serviceRevision.count({ where }),
      rows: await client.serviceRevision.findMany({
        where,
        orderBy: { revision: 'desc' },
        take: limit + 1,
      }),
    }));
    const releases = await this.#releaseLabels(serviceId);
    const items = this.#decrypt(rows.slice(0, limit)).map((row, at): ServiceRevisionView => ({
      revision: Number(row.revision),
      // A revision may have been added between the two queries.
      number: Math.max(count - at, 1),
      release: releases.get(Number(row.revision)),
      logIndex: Number(row.logIndex),
      atMs: row.at.getTime(),
      actor: toActor(row),
      spec: ServiceSpec.parse(row.spec),
      ...(row.message === null ? {} : { message: row.message }),
    }));
    const next = nextOf(items.at(-1)?.revision, rows.length > limit);
    return { items, ...next, rev: this.controlPlane.appliedRev() };
  }

  /** Returns the numbers that the recent revisions of a service have in its stack, by revision ID. */
  async #releaseLabels(serviceId: string): Promise<Map<number, string>> {
    const stackId = this.controlPlane.view(
      (tx) => tx.byName('stack', tx.get('service', serviceId)?.spec.labels?.[STACK_LABEL] ?? '')?.id,
    );
    if (stackId === undefined) {
      return new Map();
    }
    const clusterId = this.#clusterId();
    const select = { revision: true, logIndex: true, message: true } as const;
    const recent = { orderBy: { revision: 'desc' }, take: LABELLED_REVISIONS_MAX } as const;
    const { ofService, ofStack } = await this.database.query(async (client) => ({
      ofService: await client.serviceRevision.findMany({
        where: { clusterId, serviceId },
        select,
        ...recent,
      }),
      ofStack: await client.stackRevision.findMany({
        where: { clusterId, stackId },
        select: { ...select, stackName: true },
        ...recent,
      }),
    }));
    return releaseLabels(this.#decrypt(ofService).toReversed(), this.#decrypt(ofStack).toReversed());
  }

  /** Returns the spec of a service revision. @throws SwarmError `not_found`, `unavailable`. */
  async serviceSpec(serviceId: string, revision: number): Promise<ServiceSpec> {
    const row = await this.database.query((client) =>
      client.serviceRevision.findUnique({
        where: {
          clusterId_serviceId_revision: {
            clusterId: this.#clusterId(),
            serviceId,
            revision: BigInt(revision),
          },
        },
      }),
    );
    if (row === null) {
      throw new SwarmError(
        'not_found',
        `revision ${String(revision)} of the service not found in the history`,
      );
    }
    return ServiceSpec.parse(historyCipherOf(this.controlPlane).decrypt(row).spec);
  }

  /** Returns the compose file of a stack revision. @throws SwarmError `not_found`, `unavailable`. */
  async stackSource(stackId: string, revision: number): Promise<ResponseOf<'getStackSource'>> {
    const stored = await this.database.query((client) =>
      client.stackRevision.findUnique({
        where: { clusterId_stackId_revision: { clusterId: this.#clusterId(), stackId, revision } },
      }),
    );
    if (stored === null) {
      throw new SwarmError('not_found', `revision ${String(revision)} of the stack not found in the history`);
    }
    await assertRedacted(this.database, this.#clusterId(), stored.source);
    const row = historyCipherOf(this.controlPlane).decrypt(stored);
    return {
      name: row.stackName,
      revision: row.revision,
      source: row.source,
      ...(row.variables === null ? {} : { variables: row.variables as Record<string, string> }),
      deployedBy: row.deployedBy,
      deployedAtMs: row.at.getTime(),
      ...(row.message === null ? {} : { message: row.message }),
    };
  }

  async stackRevisions(
    stackId: string,
    query: RequestOf<'listStackRevisions'>['query'],
  ): Promise<ResponseOf<'listStackRevisions'>> {
    const limit = query.limit ?? LIMIT_DEFAULT;
    const before = query.cursor === undefined ? undefined : parseRevisionCursor(query.cursor);
    const rows = await this.database.query((client) =>
      client.stackRevision.findMany({
        where: defined({
          clusterId: this.#clusterId(),
          stackId,
          revision: before === undefined ? undefined : { lt: before },
        }),
        omit: { source: true, variables: true },
        orderBy: { revision: 'desc' },
        take: limit + 1,
      }),
    );
    const items = this.#decrypt(rows.slice(0, limit)).map((row) => ({
      name: row.stackName,
      revision: row.revision,
      deployedBy: row.deployedBy,
      deployedAtMs: row.at.getTime(),
      ...(row.message === null ? {} : { message: row.message }),
    }));
    const next = nextOf(items.at(-1)?.revision, rows.length > limit);
    return { items, ...next, rev: this.controlPlane.appliedRev() };
  }

  #decrypt<Row extends object>(rows: readonly Row[]): Row[] {
    const cipher = historyCipherOf(this.controlPlane);
    return rows.map((row) => cipher.decrypt(row));
  }

  #clusterId(): string {
    return this.controlPlane.status().clusterId;
  }

  #where(query: HistoryQuery): Prisma.ClusterEventWhereInput & Prisma.AuditEntryWhereInput {
    rejectNul(query);
    const position = query.cursor === undefined ? undefined : parseCursor(query.cursor);
    const and: (Prisma.ClusterEventWhereInput & Prisma.AuditEntryWhereInput)[] = [];
    if (position !== undefined) {
      and.push({
        OR: [
          { logIndex: { lt: position.logIndex } },
          { logIndex: position.logIndex, seq: { lt: position.seq } },
        ],
      });
    }
    if (query.projects !== undefined) {
      const named = { project: { in: [...query.projects] } };
      and.push(query.projects.includes(DEFAULT_PROJECT) ? { OR: [named, { project: null }] } : named);
    }
    if (query.action !== undefined) {
      and.push({ OR: query.action.map((action) => ({ action: { startsWith: action } })) });
    }
    if (query.kind !== undefined) {
      and.push({ OR: query.kind.map((targetKind) => ({ targetKind })) });
    }
    if (query.target !== undefined) {
      and.push({ OR: [{ targetName: query.target }, { targetId: { startsWith: query.target } }] });
    }
    if ('name' in query && query.name !== undefined) {
      and.push({ targetName: { in: query.name } });
    }
    const { sinceMs, untilMs } = query;
    if (sinceMs !== undefined || untilMs !== undefined) {
      and.push({
        at: defined({
          gte: sinceMs === undefined ? undefined : toDate(sinceMs),
          lt: untilMs === undefined ? undefined : toDate(untilMs),
        }),
      });
    }
    return { clusterId: this.#clusterId(), AND: and };
  }

  /** Matches the events of a node and of its tasks. The range is limited, because no index covers this filter. */
  #onNode(node: string): Prisma.ClusterEventWhereInput {
    return {
      OR: [{ targetId: node }, { attributes: { path: ['node'], equals: node } }],
      logIndex: { gte: BigInt(Math.max(0, this.controlPlane.appliedRev() - NODE_SCAN_MAX)) },
    };
  }
}

/** Whether the view of a token for one stack shows an event. An event of a task has the name of its service. */
function isOfStack(tx: ReadTx, { target: { kind, name = '' }, attributes, atMs }: EventView): boolean {
  const stack = kind === 'stack' ? name : attributes?.['stack'];
  return stack === undefined ? couldSee(tx, name, atMs) : canSeeStack(tx, stack);
}

/** PostgreSQL rejects NUL characters, which would surface as an internal error. */
function rejectNul(query: HistoryQuery): void {
  const [field] = Object.entries(query).find(([, value]) => String(value).includes('\0')) ?? [];
  if (field !== undefined) {
    throw new SwarmError('invalid_argument', `${field}: must not contain NUL characters`);
  }
}

/** Clamps the time to the range of `Date`. */
function toDate(ms: number): Date {
  return new Date(Math.min(ms, 8.64e15));
}

function toActor(row: Record<'actorName' | 'actorFrom' | 'actorVia', string>): Actor {
  return Actor.parse({ name: row.actorName, from: row.actorFrom, via: row.actorVia });
}
