import type { CallInput, LogsPage } from '@skep/contract';
import { slotOrNodeOf, type Task } from '@skep/model';

import type { Connection } from '../connection/connection.ts';

const LAST_LINES = 5;
/** Enough for the end of a stack trace. */
const STEP_LINES = 20;
const LINE_CHARS_MAX = 500;

/**
 * Returns a task's last log lines, or none if they are unavailable. In a fast crash loop the task and its log are
 * already pruned, so it falls back to a later task in the same slot.
 */
export async function lastLogLines(
  connection: Connection,
  task: Task,
  count = LAST_LINES,
): Promise<string[]> {
  const page = await read(connection, { task: [task.id], previous: true, tail: count });
  const lines =
    page === undefined || page.lines.length === 0
      ? linesInSlot(task, await read(connection, { service: [task.serviceId], previous: true, tail: count }))
      : page.lines;
  return lines.slice(-count).map(({ text }) => text.slice(0, LINE_CHARS_MAX));
}

/** Like {@link lastLogLines}, for the task that a finding names. A task that never had a container has no logs. */
export async function lastLogLinesOf(
  connection: Connection,
  taskId: string | undefined,
  count: number,
): Promise<string[]> {
  if (taskId === undefined) {
    return [];
  }
  const task = await connection.client.call('getTask', { params: { task: taskId } }).catch(() => undefined);
  const hasRun = (task?.status.container?.containerId ?? task?.loop?.exitCode) !== undefined;
  return task !== undefined && hasRun ? lastLogLines(connection, task, count) : [];
}

/** Returns the end of the log of a `pre_start` step. */
export async function lastStepLines(connection: Connection, taskId: string): Promise<string[]> {
  const page = await read(connection, { task: [taskId], previous: true, tail: STEP_LINES });
  return (page?.lines ?? []).map(({ text }) => text.slice(0, LINE_CHARS_MAX));
}

/** Returns the lines of the task in the same slot that logged last. */
function linesInSlot(task: Task, page: LogsPage | undefined): LogsPage['lines'] {
  if (page === undefined) {
    return [];
  }
  const inSlot = new Set(
    page.tasks.filter((other) => slotOrNodeOf(other) === slotOrNodeOf(task)).map(({ id }) => id),
  );
  const writer = page.lines.findLast(({ taskId }) => inSlot.has(taskId))?.taskId;
  return page.lines.filter(({ taskId }) => taskId === writer);
}

async function read(
  connection: Connection,
  query: NonNullable<CallInput<'getLogs'>['query']>,
): Promise<LogsPage | undefined> {
  try {
    return await connection.client.call('getLogs', { query });
  } catch {
    return undefined; // The node is down, or the user lacks the permission. The logs are optional.
  }
}
