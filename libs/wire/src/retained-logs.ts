import { z } from 'zod';

/** The ID of the `logSettings` assignment. */
export const LOG_SETTINGS_ID = 'cluster';

/** A node retains the logs of at most this many tasks. */
export const RETAINED_TASKS_MAX = 1_000;

const Name = z.string();

/** These schemas ignore unknown fields, for forward compatibility. */
const RetainedService = z.object({ serviceId: Name, service: Name, stack: Name.optional() });
export type RetainedService = z.infer<typeof RetainedService>;

/** A task whose container was removed, and whose logs its node still has. */
export const RetainedTask = RetainedService.extend({
  taskId: Name,
  /** 0 for tasks of global services. */
  slot: z.int(),
  /** The task's `specVersion`, or 0 if it is unknown. */
  version: z.int(),
  startedAtMs: z.int(),
  endedAtMs: z.int(),
  exitCode: z.int(),
  sizeBytes: z.int(),
});
export type RetainedTask = z.infer<typeof RetainedTask>;

/** The services for which a node retains logs. Sent at the start of each session and after each change. */
export const RetainedLogsReport = z.object({
  t: z.literal('retainedLogs'),
  services: z.array(RetainedService).max(RETAINED_TASKS_MAX),
});
export type RetainedLogsReport = z.infer<typeof RetainedLogsReport>;

const Refs = z.array(Name).max(10_000);

export const RetainedLogsFilter = z.strictObject({
  /** The union of these lists. If absent, all tasks match. Tasks are ID prefixes, and services are IDs or names. */
  select: z.strictObject({ tasks: Refs, services: Refs, stacks: Refs }).optional(),
  /** Selects tasks that ran at some time in this range. */
  sinceMs: z.int().optional(),
  untilMs: z.int().optional(),
  /** The number of most recently ended tasks to return. */
  limit: z.int().min(1).max(RETAINED_TASKS_MAX),
});
export type RetainedLogsFilter = z.infer<typeof RetainedLogsFilter>;

/** `tasks` are newest first. `total` counts the matches beyond the limit too. */
export const RetainedLogsPage = z.object({ tasks: z.array(RetainedTask), total: z.int() });
export type RetainedLogsPage = z.infer<typeof RetainedLogsPage>;

export function selectsService(
  select: RetainedLogsFilter['select'],
  { serviceId, service, stack }: RetainedService,
): boolean {
  return (
    select === undefined ||
    select.services.includes(serviceId) ||
    select.services.includes(service) ||
    (stack !== undefined && select.stacks.includes(stack))
  );
}

/** Sorts tasks by their end, newest first. */
export function newestFirst(a: Pick<RetainedTask, 'endedAtMs'>, b: Pick<RetainedTask, 'endedAtMs'>): number {
  return b.endedAtMs - a.endedAtMs;
}

export function filterRetainedTasks<T extends RetainedTask>(
  tasks: readonly T[],
  { select, sinceMs = 0, untilMs = Infinity, limit }: RetainedLogsFilter,
): { tasks: T[]; total: number } {
  const matches = tasks.filter(
    (task) =>
      task.endedAtMs >= sinceMs &&
      task.startedAtMs <= untilMs &&
      (selectsService(select, task) || select?.tasks.some((prefix) => task.taskId.startsWith(prefix))),
  );
  return { tasks: matches.sort(newestFirst).slice(0, limit), total: matches.length };
}
