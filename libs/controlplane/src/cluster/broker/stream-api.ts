import { z } from 'zod';

import type { SwarmError } from '@skep/kernel';
import { Actor, OneOffOptions } from '@skep/model';
import {
  ExecOpen,
  HostStreamOpen,
  LogLine,
  LogsOpen,
  ExecOffsets,
  RetainedLogsFilter,
  RetainedTask,
  StatsOpen,
  TaskStats,
} from '@skep/wire';

import { Authentication } from '../../consensus/state/audit-identity.ts';

export const Bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array, 'must be bytes');

/** A search for retained logs. The tasks of `nodeIds` match in addition to those of `filter.select`. */
const RetainedLogsQuery = z.strictObject({
  kind: z.literal('findRetainedLogs'),
  filter: RetainedLogsFilter,
  nodeIds: z.array(z.string()),
});
export type RetainedLogsQuery = z.infer<typeof RetainedLogsQuery>;

const RetainedLogsResult = z.strictObject({
  type: z.literal('retainedLogs'),
  /** Newest first. */
  tasks: z.array(RetainedTask.extend({ nodeId: z.string() })),
  /** The number of matches, including those beyond the limit. */
  total: z.int(),
  /** Nodes that may have more. `isIndexed`: the node has reported logs of a selected service. */
  missing: z.array(
    z.object({
      nodeId: z.string(),
      code: z.enum(['down', 'timeout', 'failed']),
      reason: z.string(),
      isIndexed: z.boolean(),
    }),
  ),
});
export type RetainedLogsResult = z.infer<typeof RetainedLogsResult>;

/** The streams that {@link ControlPlane.openStream} can open. */
export const StreamRequest = z.union([
  LogsOpen,
  /** Logs of all tasks of a service. With `follow`, this includes tasks that start later. */
  LogsOpen.omit({ taskId: true }).extend({ serviceId: z.string() }),
  /** Logs of tasks that are no longer in the store. */
  LogsOpen.omit({ taskId: true }).extend({
    retained: z.array(z.strictObject({ taskId: z.string(), nodeId: z.string() })),
  }),
  /** Responds with one `retainedLogs` item. */
  RetainedLogsQuery,
  ExecOpen,
  /** Creates a one-off task, which lives as long as the stream. The sender must limit its input by `consumed`. */
  z.strictObject({
    kind: z.literal('run'),
    service: z.string(),
    options: OneOffOptions,
    actor: Actor,
    principal: Authentication.optional(),
    requestId: z.string(),
  }),
  /** Samples of the given tasks, or of all running tasks of a service or node. */
  StatsOpen.partial({ taskIds: true }).extend({
    serviceId: z.string().optional(),
    nodeId: z.string().optional(),
  }),
  /** A stream of a host rather than of its tasks. The node's errors pass through unchanged. */
  z.strictObject({ kind: z.literal('host'), nodeId: z.string(), open: HostStreamOpen }),
]);
export type StreamRequest = z.infer<typeof StreamRequest>;

export const StreamItem = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('lines'),
    taskId: z.string(),
    nodeId: z.string(),
    lines: z.array(LogLine).readonly(),
  }),
  z.strictObject({ type: z.literal('stats'), nodeId: z.string(), stats: z.array(TaskStats) }),
  z.strictObject({ type: z.literal('output'), channel: z.enum(['stdout', 'stderr']), data: Bytes }),
  z.strictObject({ type: z.literal('exit'), exitCode: z.int() }),
  /** The first item of a resumable exec session. If it ends without an exit code or error, another client has resumed it. */
  z.strictObject({ type: z.literal('shell'), place: ExecOffsets }),
  RetainedLogsResult,
  /** The first item of a one-off task. */
  z.strictObject({ type: z.literal('started'), taskId: z.string(), nodeId: z.string(), node: z.string() }),
  /** Acknowledges input of a one-off task. */
  z.strictObject({ type: z.literal('consumed'), bytes: z.int().positive() }),
  /** A warning that does not end the stream, such as an unreachable task or node. */
  z.strictObject({
    type: z.literal('notice'),
    taskId: z.string().optional(),
    nodeId: z.string().optional(),
    code: z.string(),
    message: z.string(),
  }),
]);
export type StreamItem = z.infer<typeof StreamItem>;

/** The input of `exec` and `containerExec`, as a follower sends it to the leader. */
export const StreamInputMessage = z.discriminatedUnion('t', [
  z.strictObject({ t: z.literal('stdin'), data: Bytes }),
  z.strictObject({ t: z.literal('stdinEnd') }),
  z.strictObject({ t: z.literal('resize'), cols: z.int().positive(), rows: z.int().positive() }),
  /** Acknowledges output of a resumable exec session. */
  z.strictObject({ t: z.literal('shown'), bytes: z.int().positive() }),
  /** Ends a resumable exec session, or stops a one-off task. */
  z.strictObject({ t: z.literal('hangUp') }),
]);

type WithTypeTag<M> = M extends { t: infer T } ? Omit<M, 't'> & { type: T } : never;

/** In process, input has the tag `type`, as items do. */
export type StreamInput = WithTypeTag<z.infer<typeof StreamInputMessage>>;

/** An open stream. Items are buffered, with backpressure, until `onItem` is set, and between `pause` and `resume`. */
export interface StreamChannel {
  onItem(callback: (item: StreamItem) => void): void;
  /** Called once, after the last item. There is no error if the stream ended normally. */
  onClose(callback: (error?: SwarmError) => void): void;
  /** Returns false if the input was accepted but the buffer is full. Wait for `onDrain` before sending more. */
  send(input: StreamInput): boolean;
  onDrain(callback: () => void): void;
  pause(): void;
  resume(): void;
  /** Ends the stream. Idempotent. */
  close(): void;
}
