import { z } from 'zod';

import { patternError, type LogLevel } from '@skep/model/log-search';
import {
  EpochNs,
  LOG_PAGE_LINES_MAX,
  LogFilterSchema,
  LogHistogramSchema,
} from '@skep/model/log-search-schemas';

/** The log socket, `GET /api/v1/logs/stream`: JSON text frames. The client sends `start` or `search` first. */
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

const narrowing = {
  /** The nodes apply it. */
  filter: LogFilterSchema.check(({ value, issues }) => {
    const error = patternError(value);
    if (error !== undefined) {
      issues.push({
        code: 'custom',
        input: value,
        path: ['pattern'],
        message: `invalid regular expression: ${error}`,
      });
    }
  }).optional(),
  /** Tasks whose lines are omitted, as `web.3`, or `web@node` for a global service. The stack prefix is optional. */
  omit: z.array(z.string().max(512)).max(1_000).readonly().optional(),
  sinceMs: z.int().nonnegative().optional(),
  untilMs: z.int().nonnegative().optional(),
};

export const LogsClientFrame = z.discriminatedUnion('t', [
  z.strictObject({
    t: z.literal('start'),
    select: LogsSelect,
    follow: z.boolean(),
    /** The number of recent lines per task to start with. Defaults to all retained lines. `filter` applies after it. */
    tail: z.int().min(0).max(100_000).optional(),
    ...narrowing,
    streams: z
      .array(z.enum(['stdout', 'stderr']))
      .min(1)
      .max(2)
      .optional(),
  }),
  /** Finds the newest matches. The manager sends `tasks`, then `found`, one `page`, `progress` throughout, and `end`. */
  z.strictObject({
    t: z.literal('search'),
    select: LogsSelect,
    ...narrowing,
    /** Omits the tasks that have ended. */
    isRunningOnly: z.boolean().optional(),
    /** The `nextNs` of the previous page. */
    beforeNs: EpochNs.optional(),
    /** A page has more lines if its last ones share a timestamp, and fewer if they are very long. */
    limit: z.int().min(1).max(LOG_PAGE_LINES_MAX),
    /** Continues after the page, to count all matches in the range. */
    withHistogram: z.boolean().optional(),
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
  /** Only with a filter: the start and end offset of each match, in the text without color codes. */
  marks?: readonly number[] | undefined,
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

/** Logs that a search did not cover. `message` is complete, and has the remedy. */
const LogsGap = z.object({
  /** `timeLimit`, `unreachable`, `outdated`, `busy`, `slowPattern`, `unreadable`, `truncated` or `failed`. */
  code: z.string(),
  node: z.string().exactOptional(),
  task: z.string().exactOptional(),
  message: z.string(),
});
export type LogsGap = z.infer<typeof LogsGap>;

const LineTuple: z.ZodType<LogsLine> = z.tuple([
  z.string(),
  z.number(),
  z.literal([1, 2]),
  z.literal(['E', 'W', 'I', 'D', null]),
  z.string(),
  z.number(),
  z.array(z.number()).optional(),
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
  /** Matches of a search, newest first. They are older than those of earlier frames. */
  z.object({ t: z.literal('found'), b: z.array(LineTuple).readonly() }),
  /** No more matches follow. The result is partial if `gaps` is not empty. */
  z.object({
    t: z.literal('page'),
    /** The `beforeNs` of the next page. Absent if the search has reached the start of the range. */
    nextNs: z.string().exactOptional(),
    /** The `sinceMs` from which to follow new lines. That stream can repeat lines of this page. */
    followFromMs: z.number(),
    gaps: z.array(LogsGap).readonly(),
  }),
  z.object({
    t: z.literal('progress'),
    /** Older lines have not been searched or counted. Absent once the search has reached the start of the range. */
    searchedFromMs: z.number().exactOptional(),
    /** All matches so far. */
    histogram: LogHistogramSchema.exactOptional(),
    /** All gaps so far. Those that arise after the page affect only the histogram. */
    gaps: z.array(LogsGap).readonly(),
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
