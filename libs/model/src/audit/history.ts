import { z } from 'zod';

import { ServiceSpec } from '../services/service.ts';

/** The principal that requested a change, and its origin. Stored in the Raft entry of the change. */
export const Actor = z.strictObject({
  /** `user:<name>`, `token:<name>`, `certificate:<name>`, `local:root@<host>`, `node:<id>`, `webhook:<service>` or `system`. */
  name: z.string(),
  /** The source address of the request, or the node's host name for local sockets. */
  from: z.string(),
  via: z.enum(['console', 'cli', 'api', 'docker', 'node', 'system']),
});
export type Actor = z.infer<typeof Actor>;

/** One part of an audit detail. The code is a plain string, so that clients accept codes of newer versions. */
export const AuditDetailPart = z.strictObject({
  code: z.string(),
  params: z.record(z.string(), z.string()).optional(),
});
export type AuditDetailPart = z.infer<typeof AuditDetailPart>;

/** The process at the other end of a local socket. Names are absent if the host has no account for the ID. */
export const UnixPeer = z.object({
  uid: z.int().nonnegative(),
  user: z.string().max(256).optional(),
  /** The user who logged in. It does not change with `sudo` or `su`, and services have none. */
  loginUid: z.int().nonnegative().optional(),
  loginUser: z.string().max(256).optional(),
});
export type UnixPeer = z.infer<typeof UnixPeer>;

/** The old and new value of a field, as JSON text that may be shortened or masked. An absent side was not set. */
export const AuditChange = z.strictObject({
  kind: z.string(),
  name: z.string(),
  /** Empty if the object was created or removed. With the suffix `[]`, the values are the removed and added list items. */
  path: z.string(),
  before: z.string().optional(),
  after: z.string().optional(),
});
export type AuditChange = z.infer<typeof AuditChange>;

/** The place of an audit entry in the hash chain. */
export const AuditLink = z.strictObject({
  /** Counts the entries of the chain, from 1. */
  number: z.int().positive(),
  /** The SHA-256 of the entry and of the other fields of this link. */
  hash: z.string(),
  /** The hash and time of the preceding entry. */
  previous: z.strictObject({ hash: z.string(), atMs: z.int() }).optional(),
});
export type AuditLink = z.infer<typeof AuditLink>;

/** The newest entry of the hash chain. */
export interface AuditHead {
  readonly number: number;
  readonly hash: string;
  readonly atMs: number;
  readonly logIndex: number;
}

export const AuditRecord = z.strictObject({
  type: z.literal('audit'),
  atMs: z.int(),
  actor: Actor,
  /** `<kind>.<verb>`, such as `service.update`. */
  action: z.string(),
  target: z.strictObject({ kind: z.string(), id: z.string().optional(), name: z.string().optional() }),
  /** The person: a user of the cluster, or without `id` an account on a host. */
  user: z.strictObject({ id: z.string().optional(), name: z.string() }).optional(),
  /** The type is `session`, `token`, `certificate`, or `unix` with the user ID of a process on a local socket. */
  credential: z.strictObject({ type: z.string(), id: z.string(), name: z.string().optional() }).optional(),
  changes: z.array(AuditChange).optional(),
  /** Set if `changes` reached its size limit. */
  hasMoreChanges: z.literal(true).optional(),
  /** Makes the store start a new hash chain with this entry. */
  startsChain: z.literal(true).optional(),
  outcome: z.enum(['ok', 'denied', 'failed']),
  /** A field-level summary of the change, or the reason for the denial or failure. Never contains secret values. */
  detail: z.string().optional(),
  /** `detail` as codes with parameters. Absent for free text. */
  detailParts: z.array(AuditDetailPart).optional(),
  requestId: z.string(),
  /** The project that owns the target. Absent for the default project and for cluster objects. */
  project: z.string().optional(),
});
export type AuditRecord = z.infer<typeof AuditRecord>;

export const EventRecord = z.strictObject({
  type: z.literal('event'),
  atMs: z.int(),
  /** e.g. `service.created`, `node.down`, `task.failed`, `rollout.completed`, `leader.changed`. */
  action: z.string(),
  severity: z.enum(['info', 'warning', 'error']),
  target: z.strictObject({ kind: z.string(), id: z.string().optional(), name: z.string().optional() }),
  message: z.string(),
  attributes: z.record(z.string(), z.string()).optional(),
  /** The project that owns the target. Absent for the default project and for cluster objects. */
  project: z.string().optional(),
});
export type EventRecord = z.infer<typeof EventRecord>;

/** A revision of a service's spec, which users can roll back to. `revision` is the specVersion. */
export const ServiceRevisionRecord = z.strictObject({
  type: z.literal('serviceRevision'),
  atMs: z.int(),
  actor: Actor,
  serviceId: z.string(),
  revision: z.int().nonnegative(),
  spec: ServiceSpec,
  message: z.string().optional(),
});
export type ServiceRevisionRecord = z.infer<typeof ServiceRevisionRecord>;

export const StackRevisionRecord = z.strictObject({
  type: z.literal('stackRevision'),
  atMs: z.int(),
  stackId: z.string(),
  stackName: z.string(),
  revision: z.int().positive(),
  source: z.string(),
  variables: z.record(z.string(), z.string()).optional(),
  deployedBy: z.string(),
  message: z.string().optional(),
});
export type StackRevisionRecord = z.infer<typeof StackRevisionRecord>;

export const HistoryRecord = z.discriminatedUnion('type', [
  AuditRecord,
  EventRecord,
  ServiceRevisionRecord,
  StackRevisionRecord,
]);
export type HistoryRecord = z.infer<typeof HistoryRecord>;

/** A history record that waits in the store until it is projected. Its key is (logIndex, seq). */
export const HistoryEntry = z.strictObject({
  id: z.string(),
  logIndex: z.int().nonnegative(),
  seq: z.int().nonnegative(),
  record: HistoryRecord,
  /** The store links audit records while all managers support the hash chain. */
  chain: AuditLink.optional(),
});
export type HistoryEntry = z.infer<typeof HistoryEntry>;
