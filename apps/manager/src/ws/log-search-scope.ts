import type { LogsGap } from '@skep/contract';
import { HostClient, hasLogs, type ControlPlane } from '@skep/controlplane';
import { isTerminalState, type Task } from '@skep/model';
import { millisecondsOf } from '@skep/model/log-search';
import { preStartTasksOf } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';
import { RETAINED_TASKS_MAX, SEARCHED_LOGS_MAX } from '@skep/wire';

import type { SearchTarget } from './log-search-node.ts';
import type { Search, SearchScope } from './log-search.ts';
import { selectLogs, type LogSelection } from './log-selection.ts';
import { isOmitted, logTaskOf, type LogSource, type LogTask } from './log-sources.ts';

/** Resolves a search to the tasks that the current request may see, grouped by node. */
export async function taskSearchScope(
  controlPlane: ControlPlane,
  { select, sinceMs, untilMs, beforeNs, omit, isRunningOnly = false }: Search,
): Promise<Omit<SearchScope, 'startedAtMs'>> {
  const selection = await selectLogs(controlPlane, select, {
    // A tail of 0 selects no retained logs.
    tail: isRunningOnly ? 0 : undefined,
    sinceMs,
    untilMs: beforeNs === undefined ? untilMs : millisecondsOf(beforeNs) + 1,
    retainedMax: RETAINED_TASKS_MAX,
  });
  const stored = controlPlane.view((tx) =>
    selection.sources
      .flatMap((source) => tasksOf(tx, source))
      .filter((task) => hasLogs(task) && !(isRunningOnly && isTerminalState(task.status.state)))
      .map(({ id }) => logTaskOf(tx, id)),
  );
  const tasks = [...stored, ...(selection.retained?.values() ?? [])];
  const byNode = Map.groupBy(
    tasks.filter((task) => !isOmitted(task, omit)),
    ({ nodeId }) => nodeId,
  );
  const targets = [...byNode].flatMap(([nodeId, onNode]) =>
    Array.from({ length: Math.ceil(onNode.length / SEARCHED_LOGS_MAX) }, (_, index) =>
      targetOf(
        controlPlane,
        nodeId,
        onNode.slice(index * SEARCHED_LOGS_MAX, (index + 1) * SEARCHED_LOGS_MAX),
      ),
    ),
  );
  return { tasks, targets, gaps: gapsOf(selection) };
}

function tasksOf(tx: ReadTx, source: LogSource): Task[] {
  if ('serviceId' in source) {
    return [...preStartTasksOf(tx, source.serviceId), ...tx.tasksByService(source.serviceId)];
  }
  return 'taskId' in source ? [tx.get('task', source.taskId) ?? []].flat() : [];
}

function targetOf(controlPlane: ControlPlane, nodeId: string, tasks: readonly LogTask[]): SearchTarget {
  const logs = tasks.map(({ id }) => ({ taskId: id }));
  return {
    node: tasks[0]?.node ?? nodeId,
    tasks,
    search: (query) => new HostClient(controlPlane).read(nodeId, { ...query, logs }),
  };
}

function gapsOf({ notices = [] }: LogSelection): LogsGap[] {
  return notices.map(({ notice, message }) =>
    notice.code === 'truncated'
      ? { code: 'truncated', message }
      : { code: 'unreachable', node: notice.node, message },
  );
}
