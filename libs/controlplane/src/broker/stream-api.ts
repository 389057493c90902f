import { z } from 'zod';

import type { SwarmError } from '@skep/kernel';
import { ExecOpen, HostStreamOpen, LogLine, LogsOpen, ExecOffsets, StatsOpen, TaskStats } from '@skep/wire';

export const Bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array, 'must be bytes');

/** The streams that {@link ControlPlane.openStream} can open. */
export const StreamRequest = z.union([
  LogsOpen,
  /** Logs of all tasks of a service. With `follow`, this includes tasks that start later. */
  LogsOpen.omit({ taskId: true }).extend({ serviceId: z.string() }),
  ExecOpen,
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
  /** Ends a resumable exec session. */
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
