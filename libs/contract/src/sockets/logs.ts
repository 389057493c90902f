import { z } from 'zod';

import type { LogLevel } from './log-level.ts';

/** The log socket, `GET /api/v1/logs/stream`: JSON text frames. The client sends `start` first. */
export const LOGS_PATH = '/logs/stream';

const Refs = z.array(z.string().min(1).max(256)).max(100);

export const LogsSelect = z.strictObject({
  /** IDs or names. The result is the union of all four lists. */
  services: Refs.optional(),
  stacks: Refs.optional(),
  tasks: Refs.optional(),
  nodes: Refs.optional(),
  /**
   * `true` includes the ended tasks of `nodes`. Services and stacks always include their task history. `false` omits the
   * retained logs of tasks that no longer exist.
   */
  previous: z.boolean().optional(),
});
export type LogsSelect = z.infer<typeof LogsSelect>;

export const LogsClientFrame = z.discriminatedUnion('t', [
  z.strictObject({
    t: z.literal('start'),
    select: LogsSelect,
    follow: z.boolean(),
    /** The number of recent lines per task to start with. Defaults to all retained lines. */
    tail: z.int().min(0).max(100_000).optional(),
    sinceMs: z.int().nonnegative().optional(),
    untilMs: z.int().nonnegative().optional(),
    streams: z
      .array(z.enum(['stdout', 'stderr']))
      .min(1)
      .max(2)
      .optional(),
  }),
  /**
   * Bytes of `l` frames processed since the last ack. A client that never acks gets no backpressure, and is
   * disconnected at a backlog of 8 MiB.
   */
  z.strictObject({ t: z.literal('ack'), bytes: z.int().positive() }),
]);
export type LogsClientFrame = z.infer<typeof LogsClientFrame>;

/** Line flag: the line arrived after the reordering window, which is 250 ms with `follow`. */
export const LOG_FLAG_LATE = 1;

/** `stream` is 1 for stdout and 2 for stderr. `level` is `E`, `W`, `I`, `D`, or null if unknown. */
export type LogsLine = readonly [
  tsNs: string,
  taskIndex: number,
  stream: 1 | 2,
  level: LogLevel | null,
  text: string,
  flags: number,
];

/** `slot` is 0 for tasks of global services. `version` is the task's specVersion. */
export type LogsTask = readonly [
  index: number,
  taskId: string,
  service: string,
  slot: number,
  node: string,
  version: number,
];

/** Why logs of ended tasks are missing, for clients that translate the message. */
export const LogsNotice = z.discriminatedUnion('code', [
  z.object({ code: z.literal('nodeUnreachable'), node: z.string() }),
  z.object({ code: z.literal('truncated'), shown: z.number(), total: z.number() }),
]);
export type LogsNotice = z.infer<typeof LogsNotice>;

const LineTuple: z.ZodType<LogsLine> = z.tuple([
  z.string(),
  z.number(),
  z.literal([1, 2]),
  z.literal(['E', 'W', 'I', 'D', null]),
  z.string(),
  z.number(),
]);
const TaskTuple: z.ZodType<LogsTask> = z.tuple([
  z.number(),
  z.string(),
  z.string(),
  z.number(),
  z.string(),
  z.number(),
]);

export const LogsServerFrame = z.discriminatedUnion('t', [
  z.object({ t: z.literal('tasks'), add: z.array(TaskTuple).readonly() }),
  z.object({ t: z.literal('l'), b: z.array(LineTuple).readonly() }),
  z.object({
    t: z.literal('src'),
    /** Negative for a notice that is not about one task. */
    taskIndex: z.number(),
    state: z.enum(['ended', 'unreachable', 'rate-limited']),
    dropped: z.number().exactOptional(),
    message: z.string().exactOptional(),
    notice: LogsNotice.exactOptional(),
  }),
  /** The time of the last line sent, which a reconnecting client uses for `sinceMs`. */
  z.object({ t: z.literal('pos'), tsNs: z.string() }),
  /** Sent once every source has ended. `isFinal`: only retained logs were selected, so a reconnect adds nothing. */
  z.object({ t: z.literal('end'), isFinal: z.boolean().exactOptional() }),
  z.object({ t: z.literal('error'), code: z.string(), message: z.string() }),
]);
export type LogsServerFrame = z.infer<typeof LogsServerFrame>;

/** The response of `GET /logs`. */
export const LogsPage = z.object({
  tasks: z.array(
    z.object({
      id: z.string(),
      service: z.string(),
      slot: z.int(),
      nodeId: z.string(),
      node: z.string(),
      /** Why this task's lines are missing or incomplete. */
      problem: z.string().optional(),
    }),
  ),
  lines: z.array(
    z.object({
      /** Nanoseconds since the epoch as a decimal string. */
      tsNs: z.string(),
      taskId: z.string(),
      stream: z.enum(['stdout', 'stderr']),
      text: z.string(),
    }),
  ),
  /** Why logs of ended tasks are missing, such as a node that is down. */
  notices: z.array(z.string()).optional(),
});
export type LogsPage = z.infer<typeof LogsPage>;
