import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';
import { CONCURRENCY_POLICIES } from '../settings/registry.ts';
import { TaskState } from './task-state.ts';

/** The schedule labels of a job, parsed and with their defaults. */
export const ScheduleSettings = z.strictObject({
  /** A cron expression, or `manual`. */
  cron: z.string(),
  timeZone: z.string(),
  /** What happens at a tick while an earlier run is in progress. */
  concurrency: z.enum(CONCURRENCY_POLICIES),
  /** How late a run may start. A later one is missed. */
  deadlineMs: z.int(),
  timeoutMs: z.int().optional(),
});
export type ScheduleSettings = z.infer<typeof ScheduleSettings>;

export const JobRunTask = z.strictObject({
  id: z.string(),
  slot: z.int().nonnegative(),
  nodeId: z.string().optional(),
  state: TaskState,
  exitCode: z.int().optional(),
});
export type JobRunTask = z.infer<typeof JobRunTask>;

/** One run of a scheduled job, or consecutive ticks that started none. */
export const JobRun = z.strictObject({
  /** Counts the runs of a service. It is the `jobIteration` of the run's tasks. */
  number: z.int().nonnegative(),
  trigger: z.enum(['schedule', 'manual']),
  /** The actor who started a manual run. */
  by: z.string().optional(),
  state: z.enum([
    'running',
    'succeeded',
    'failed',
    'timed-out',
    'replaced',
    'cancelled',
    'skipped',
    'missed',
  ]),
  /** The scheduled time. Absent for a manual run. */
  tickMs: z.int().optional(),
  /** The last scheduled time, if several were skipped or missed. */
  lastTickMs: z.int().optional(),
  startedAtMs: z.int().optional(),
  endedAtMs: z.int().optional(),
  /** Why the run failed or did not start. */
  error: z.string().optional(),
  /** The tasks, including retries, newest first. A large run lists only some of its `taskCount` tasks. */
  tasks: z.array(JobRunTask).optional(),
  taskCount: z.int().nonnegative().optional(),
});
export type JobRun = z.infer<typeof JobRun>;

/** An ended run in the history of a job. It is a separate object, so that a tick does not rewrite the history. */
export const JobRunRecord = z.strictObject({ ...objectMetaShape, run: JobRun });
export type JobRunRecord = z.infer<typeof JobRunRecord>;

const RunReference = z.strictObject({ number: z.int().nonnegative(), atMs: z.int() });

/** The state of a scheduled job. It is not part of the spec, so a redeploy or a rollback does not change it. */
export const ScheduleState = z.strictObject({
  /** The next scheduled time. Absent while the schedule is suspended or manual. */
  nextTickMs: z.int().optional(),
  /** The last tick that was handled, or the last change of the schedule. No tick up to this time runs any more. */
  lastTickMs: z.int().optional(),
  suspended: z.strictObject({ by: z.string(), sinceMs: z.int() }).optional(),
  /** The highest run number. */
  runCount: z.int().nonnegative(),
  /** The newest run, the runs in progress, that of `failure`, and those that are not in the history yet. Newest first. */
  runs: z.array(JobRun),
  /** The last run that failed, timed out or was missed, until a later run succeeds. */
  failure: z
    .strictObject({ ...RunReference.shape, state: z.enum(['failed', 'timed-out', 'missed']) })
    .optional(),
  /** The last missed run. It outlasts `failure`, so that its alert is sent even if the next run succeeds at once. */
  missed: RunReference.optional(),
  /** The last run that failed or timed out. It outlasts `failure` for the same reason. */
  lastFailed: z.strictObject({ ...RunReference.shape, state: z.enum(['failed', 'timed-out']) }).optional(),
});
export type ScheduleState = z.infer<typeof ScheduleState>;

/** Separates a cron expression from its optional prefix `CRON_TZ=ZONE` or `TZ=ZONE`. */
export function splitCronZone(text: string): {
  readonly cron: string;
  readonly timeZone: string | undefined;
} {
  const [prefix = '', timeZone] = /^\s*(?:CRON_)?TZ=(\S*)/.exec(text) ?? [];
  return { cron: text.slice(prefix.length).trim(), timeZone };
}
