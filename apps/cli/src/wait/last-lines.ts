import type { CallInput, LogsPage } from '@skep/contract';
import { slotOrNodeOf, type Task } from '@skep/model';

import type { Connection } from '../connection/connection.ts';

const LAST_LINES = 5;
const LINE_CHARS_MAX = 500;

/**
 * The last lines a task wrote; none where they cannot be had. A program that ends many times a minute has lost its task
 * and the task's log before anybody asks: then they are those of a later task in its place.
 */
export async function lastLines(connection: Connection, task: Task, count = LAST_LINES): Promise<string[]> {
  const own = await read(connection, { task: [task.id], previous: true, tail: count });
  const lines =
    own === undefined || own.lines.length === 0
      ? linesInPlace(task, await read(connection, { service: [task.serviceId], previous: true, tail: count }))
      : own.lines;
  return lines.slice(-count).map(({ text }) => text.slice(0, LINE_CHARS_MAX));
}

/** The lines of the task in the place of this one that wrote last. */
function linesInPlace(task: Task, page: LogsPage | undefined): LogsPage['lines'] {
  if (page === undefined) {
    return [];
  }
  const inPlace = new Set(
    page.tasks.filter((other) => slotOrNodeOf(other) === slotOrNodeOf(task)).map(({ id }) => id),
  );
  const writer = page.lines.findLast(({ taskId }) => inPlace.has(taskId))?.taskId;
  return page.lines.filter(({ taskId }) => taskId === writer);
}

async function read(
  connection: Connection,
  query: NonNullable<CallInput<'getLogs'>['query']>,
): Promise<LogsPage | undefined> {
  try {
    return await connection.client.call('getLogs', { query });
  } catch {
    return undefined; // The node is away, or the caller may not read logs: the reason stands without them.
  }
}
