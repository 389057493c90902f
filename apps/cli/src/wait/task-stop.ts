import { setTimeout as delay } from 'node:timers/promises';

import { LINEARIZABLE } from '@skep/contract';
import { SwarmError, formatDurationMs } from '@skep/kernel';
import { isTerminalState, originServiceIdOf, type Task } from '@skep/model';

import type { Connection } from '../connection/connection.ts';
import { ignoreDenied } from '../connection/errors.ts';
import { retryWhileNoLeader } from '../connection/retry.ts';
import { note } from '../terminal/output.ts';
import { ProgressLine } from '../terminal/progress-line.ts';
import { timeoutMs, type WaitFlags } from './flags.ts';
import { POLL_MS } from './poll.ts';

/** Without `--timeout`, the wait ends after this time in which no task has stopped. */
const STALL_MS = 600_000;

interface StopRequest {
  /** The subject of progress messages, such as `web` or `worker-2`. */
  readonly subject: string;
  /** Lists the tasks that must stop. */
  readonly tasks: () => Promise<readonly Task[]>;
  /** Their service is already removed, so a node that is down stops them when it reconnects. */
  readonly isRemoval?: boolean;
}

/**
 * Waits until tasks have stopped, unless `--detach` is set.
 * @throws SwarmError `unavailable` if the remaining tasks are on nodes that are down and this is not a removal,
 * `deadline_exceeded` on timeout.
 */
export async function waitForTasksToStop(
  connection: Connection,
  { subject, tasks, isRemoval = false }: StopRequest,
  flags: WaitFlags,
): Promise<void> {
  if (flags.detach === true) {
    return;
  }
  const line = new ProgressLine(flags.quiet !== true);
  const limitMs = timeoutMs(flags);
  let endMs = performance.now() + (limitMs ?? STALL_MS);
  let lastCount = Infinity;
  const retry = <T>(work: () => Promise<T>): Promise<T> =>
    retryWhileNoLeader(work, limitMs === undefined ? undefined : Math.max(0, endMs - performance.now()));
  for (;;) {
    const remaining = (await retry(tasks)).filter(
      (task) => !isTerminalState(task.status.state) && !isWaitingForVolume(task),
    );
    if (remaining.length === 0) {
      line.end(`${subject}: all tasks stopped`);
      return;
    }
    const text = `waiting for ${String(remaining.length)} ${remaining.length === 1 ? 'task' : 'tasks'} to stop`;
    line.show(`${subject}: ${text}`);
    const down = await retry(() => downNodeNames(connection, remaining));
    const areAllDown = remaining.every(({ nodeId }) => nodeId !== undefined && down.has(nodeId));
    if (limitMs === undefined && remaining.length !== lastCount) {
      lastCount = remaining.length;
      endMs = performance.now() + STALL_MS;
    }
    if (areAllDown || performance.now() >= endMs) {
      line.clear();
      const hosts = [...new Set(remaining.map(({ nodeId }) => down.get(nodeId ?? '') ?? nodeId ?? ''))].join(
        ', ',
      );
      const reason = `${subject}: ${text} on ${hosts}; tasks stop when their node reconnects`;
      if (areAllDown && isRemoval) {
        note(reason);
        return;
      }
      const expiry = `${limitMs === undefined ? 'no progress for' : 'timed out after'} ${formatDurationMs(limitMs ?? STALL_MS)}`;
      throw areAllDown
        ? new SwarmError('unavailable', reason)
        : new SwarmError('deadline_exceeded', `${subject}: ${expiry}: ${text}`);
    }
    await delay(POLL_MS);
  }
}

/** Returns the name and state of the tasks' nodes that are down or disconnected, by ID. */
async function downNodeNames(
  { client }: Connection,
  tasks: readonly Task[],
): Promise<ReadonlyMap<string, string>> {
  const pages = await Promise.all(
    (['down', 'disconnected'] as const).map((state) =>
      client.call('listNodes', { query: { state } }).catch(ignoreDenied),
    ),
  );
  const used = new Set(tasks.map(({ nodeId }) => nodeId));
  return new Map(
    pages
      .flatMap((page) => page?.items ?? [])
      .filter(({ id }) => used.has(id))
      .map(({ id, description, status }) => [id, `${description?.hostname ?? id} (${status.state})`]),
  );
}

/**
 * Lists the tasks of removed services, including one-off tasks. Queries by task name, because the services no longer
 * resolve.
 */
export function tasksOfRemoved(
  { client }: Connection,
  services: readonly { readonly id: string; readonly spec: { readonly name: string } }[],
): () => Promise<readonly Task[]> {
  const ids = new Set(services.map(({ id }) => id));
  const name = services.map(({ spec }) => `${spec.name}.`);
  return async () => {
    const tasks = await listWithOneOffTasks(client, { name });
    return tasks.filter((task) => ids.has(originServiceIdOf(task)));
  };
}

/** Lists the tasks that match a filter, including the one-off tasks, which the API returns separately. */
export async function listWithOneOffTasks(
  client: Connection['client'],
  query: { readonly name: string[] } | { readonly node: string[] },
): Promise<readonly Task[]> {
  // A manager that lags or has no leader may not know all tasks.
  const headers = LINEARIZABLE;
  const pages = await Promise.all([
    client.call('listTasks', { query, headers }),
    client.call('listTasks', { query: { ...query, oneOff: true }, headers }),
  ]);
  return pages.flatMap(({ items }) => items);
}

/** Whether the scheduler holds a task back because of a volume. */
function isWaitingForVolume({ status }: Task): boolean {
  return status.state === 'pending' && status.reason?.code.startsWith('sched.volume') === true;
}
