import { z } from 'zod';

import { endpoint } from '../schemas/endpoint.ts';
import { QueryFlag, QueryList, queryInt } from '../schemas/query.ts';
import { AuditView, EventView, HealthView } from '../schemas/views.ts';

const Severity = z.enum(['info', 'warning', 'error']);

const historyShape = {
  limit: queryInt(1, 1000).optional(),
  /** The `next` value of the previous page. */
  cursor: z.string().max(64).optional(),
  /** The time range. `sinceMs` is inclusive and `untilMs` is exclusive. */
  sinceMs: queryInt(0, Number.MAX_SAFE_INTEGER).optional(),
  untilMs: queryInt(0, Number.MAX_SAFE_INTEGER).optional(),
  /** An action such as `service.update`, or a prefix such as `service.`. */
  action: QueryList.optional(),
  kind: QueryList.optional(),
  /** The name or ID of the object. */
  target: z.string().max(256).optional(),
};

/** A page of history, newest first. `source` is where it was read: the store retains fewer events than the database. */
function historyPage<T extends z.ZodType>(
  item: T,
): z.ZodObject<{
  items: z.ZodArray<T>;
  next: z.ZodOptional<z.ZodString>;
  source: z.ZodEnum<{ database: 'database'; store: 'store' }>;
}> {
  return z.object({
    items: z.array(item),
    next: z.string().optional(),
    source: z.enum(['database', 'store']),
  });
}

export const systemEndpoints = {
  listEvents: endpoint({
    method: 'GET',
    path: '/events',
    tag: 'history',
    summary: 'List cluster events, newest first',
    access: 'event.read',
    scope: 'project',
    query: z.strictObject({
      ...historyShape,
      /** Matches any of the values. */
      severity: z
        .union([Severity, z.array(Severity).max(3)])
        .transform((value) => (typeof value === 'string' ? [value] : value))
        .optional(),
      /** Names of objects. Matches any of them exactly. */
      name: QueryList.optional(),
      /** A node ID. Selects the events of that node and the exits of its tasks. */
      node: z.string().min(1).max(256).optional(),
      /** Selects events of the services that the caller changed within the time range of the list. */
      mine: QueryFlag.optional(),
    }),
    response: historyPage(EventView),
  }),
  listAudit: endpoint({
    method: 'GET',
    path: '/audit',
    tag: 'history',
    summary: 'List audit log entries, newest first. Requires the history database',
    access: 'audit.read',
    scope: 'project',
    query: z.strictObject({
      ...historyShape,
      actor: z.string().max(256).optional(),
      /** The name of a user. Selects all of their sessions, tokens and certificates. */
      user: z.string().max(256).optional(),
      /** The ID of a session, token or certificate, or its prefix. */
      credential: z.string().max(256).optional(),
      outcome: z.enum(['ok', 'denied', 'failed']).optional(),
    }),
    response: historyPage(AuditView),
  }),
  getHealth: endpoint({
    method: 'GET',
    path: '/health',
    tag: 'system',
    summary: 'Get the health of this manager: quorum, replication lag and database',
    access: 'signed-in',
    scope: 'account',
    response: HealthView,
  }),
};
