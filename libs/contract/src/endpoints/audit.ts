import { z } from 'zod';

import { AuditCursor, AuditDestination, AuditSettings } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Removed, changed, queryInt } from '../schemas/query.ts';

/** A destination and its progress, with only the host of the URL. */
export const AuditDestinationView = z.strictObject({
  ...AuditDestination.pick({ name: true, protocol: true, host: true, caPem: true }).shape,
  /** The number of entries that wait to be sent. Absent while the hash chain does not count them. */
  pending: z.int().optional(),
  /** The last delivery by the current leader. */
  sentAtMs: z.int().optional(),
  /** Present if the last attempt failed. */
  error: z.string().optional(),
  failingSinceMs: z.int().optional(),
  lost: AuditCursor.shape.lost,
});
export type AuditDestinationView = z.infer<typeof AuditDestinationView>;

const AuditSettingsView = z.strictObject({
  /** With null, entries are kept forever. */
  retentionDays: AuditSettings.shape.retentionDays.unwrap().nullable(),
});

export const AuditVerification = z.strictObject({
  /** The host name of the manager whose database was checked. */
  manager: z.string(),
  /** The newest entry according to the replicated state. */
  head: z.strictObject({ number: z.int(), hash: z.string(), atMs: z.int() }),
  /** Retention may have removed the entries before this time. */
  expiredBeforeMs: z.int().optional(),
  /** The number of entries with a correct hash. */
  verified: z.int(),
  /** The number of entries that were written while no chain existed. They cannot be verified. */
  unchained: z.int(),
  /** The number of other ends: of chains before a downgrade, or of entries that a restore left behind. */
  branches: z.int(),
  /** The audit log is intact if this is 0. */
  problemCount: z.int(),
  /** The first 100. Modified and inserted entries have an `id`, and missing ones the numbers `from` and `to`. */
  problems: z.array(
    z.strictObject({
      type: z.enum(['modified', 'inserted', 'missing', 'hashNotFound']),
      id: z.string().optional(),
      from: z.int().optional(),
      to: z.int().optional(),
    }),
  ),
});
export type AuditVerification = z.infer<typeof AuditVerification>;

const params = z.strictObject({ destination: AuditDestination.shape.name });
const common = { tag: 'history', scope: 'cluster' } as const;

export const auditEndpoints = {
  verifyAudit: endpoint({
    ...common,
    method: 'GET',
    path: '/audit/verification',
    summary: "Verify the audit log in this manager's database against the hash chain",
    access: 'audit.read',
    query: z.strictObject({
      /** Skips the entries with a lower number. */
      from: queryInt(1, Number.MAX_SAFE_INTEGER).optional(),
      /** A hash that was recorded earlier, and must be in the chain. */
      hash: z
        .string()
        .regex(/^[0-9a-f]{64}$/, 'must be 64 lowercase hexadecimal digits')
        .optional(),
    }),
    response: AuditVerification,
  }),
  getAuditSettings: endpoint({
    ...common,
    method: 'GET',
    path: '/audit/settings',
    summary: 'Get the retention of the audit log',
    access: 'audit.read',
    response: AuditSettingsView,
  }),
  putAuditSettings: endpoint({
    ...common,
    method: 'PUT',
    path: '/audit/settings',
    summary: 'Set the retention of the audit log. Each manager deletes older entries within a minute',
    access: 'cluster.write',
    body: AuditSettingsView,
    response: changed(AuditSettingsView),
    example: { retentionDays: 400 },
  }),
  listAuditDestinations: endpoint({
    ...common,
    method: 'GET',
    path: '/audit/destinations',
    summary: 'List the receivers of the audit log, with their progress',
    access: 'audit.read',
    isAtLeader: true,
    response: z.strictObject({ items: z.array(AuditDestinationView) }),
  }),
  putAuditDestination: endpoint({
    ...common,
    method: 'PUT',
    path: '/audit/destinations/:destination',
    summary:
      'Forward new audit entries to a syslog server or a webhook. A replaced destination keeps its position',
    access: 'cluster.write',
    params,
    body: z.strictObject({
      /** `tls://HOST:PORT`, `tcp://HOST:PORT` or `udp://HOST:PORT` for syslog, or the URL of a webhook. */
      url: z.string().max(4096),
      /** The HMAC key. Required for a webhook. */
      signingKey: z.string().min(16, 'must have at least 16 characters').max(1024).optional(),
      caPem: AuditDestination.shape.caPem,
    }),
    response: changed(AuditDestinationView),
    example: { url: 'tls://logs.example.com:6514' },
  }),
  removeAuditDestination: endpoint({
    ...common,
    method: 'DELETE',
    path: '/audit/destinations/:destination',
    summary: 'Stop forwarding to a destination',
    access: 'cluster.write',
    params,
    response: Removed,
  }),
  testAuditDestination: endpoint({
    ...common,
    method: 'POST',
    path: '/audit/destinations/:destination/test',
    summary: 'Write an audit entry, and send the waiting entries now. Returns the error if that fails',
    access: 'cluster.write',
    params,
    response: z.strictObject({ item: AuditDestinationView }),
  }),
};
