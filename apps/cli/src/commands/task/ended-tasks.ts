import type { CallInput, ResponseOf } from '@skep/contract';
import { formatBytes, formatDurationMs } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { ago, note, printList, type ListOptions } from '../../terminal/output.ts';

type EndedTask = ResponseOf<'listEndedTasks'>['items'][number];

/** The most that the API returns. */
export const ENDED_TASKS_MAX = 1_000;

/** Prints the ended tasks that have logs, newest first. */
export async function printEndedTasks(
  { client }: Connection,
  query: NonNullable<CallInput<'listEndedTasks'>['query']>,
  options: ListOptions,
): Promise<void> {
  const { items, total, missing } = await client.call('listEndedTasks', {
    query: { ...query, limit: ENDED_TASKS_MAX },
  });
  const header = ['ID', 'NAME', 'NODE', 'STARTED', 'ENDED', 'EXIT CODE', 'SIZE', 'EXPIRES'];
  const nowMs = Date.now();
  printList({ items, header, row: (task) => rowOf(task, nowMs), id: ({ id }) => id }, options);
  if (total > items.length) {
    note(
      `showing the newest ${String(items.length)} of ${String(total)} tasks; use --until to list older ones`,
    );
  }
  for (const { node, reason } of missing) {
    note(`warning: the retained logs of node ${node} are not listed: ${reason}`);
  }
}

function rowOf(task: EndedTask, nowMs: number): string[] {
  const { id, service, slot, node, startedAtMs, endedAtMs, exitCode, sizeBytes, expiresAtMs } = task;
  return [
    id,
    slot > 0 ? `${service}.${String(slot)}` : service,
    node,
    ago(startedAtMs, nowMs),
    ago(endedAtMs, nowMs),
    exitCode === undefined ? '' : String(exitCode),
    sizeBytes === undefined ? '' : formatBytes(sizeBytes),
    expiresAtMs === undefined ? '' : `in ${formatDurationMs(Math.max(1000, expiresAtMs - nowMs))}`,
  ];
}
