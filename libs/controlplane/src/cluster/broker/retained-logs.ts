import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import { type Node } from '@skep/model';
import { newestFirst, type RetainedLogsFilter } from '@skep/wire';

import type { HostClient } from './host-client.ts';
import { MergedStream } from './merged-stream.ts';
import type { RetainedLogsQuery, RetainedLogsResult, StreamChannel, StreamRequest } from './stream-api.ts';
import type { LeaderStreamPorts } from './stream-ports.ts';

/** How long a node that does not respond may delay the logs of the others. */
const SEARCH_TIMEOUT_MS = 3_000;

type SearchPorts = Pick<LeaderStreamPorts, 'view' | 'retainedLogs'>;
type Hosts = Pick<HostClient, 'request'>;

/** Merges the logs of tasks that are no longer in the store. They cannot grow, so the stream ends even with `follow`. */
export function openRetainedLogs(
  ports: Pick<LeaderStreamPorts, 'openOnNode'>,
  { retained, ...options }: Extract<StreamRequest, { retained: unknown }>,
): StreamChannel {
  const merged = new MergedStream({ endsWithSources: false });
  for (const { taskId, nodeId } of retained) {
    try {
      merged.add({ stream: ports.openOnNode(nodeId, { ...options, taskId, follow: false }), nodeId, taskId });
    } catch (error) {
      if (!isSwarmError(error)) {
        throw error;
      }
      merged.notice({ type: 'notice', taskId, nodeId, code: error.code, message: error.message });
    }
  }
  merged.endsWithSources = true;
  return merged;
}

/** Serves a search on the leader. */
export function searchRetainedLogs(
  ports: SearchPorts,
  hosts: Hosts,
  query: RetainedLogsQuery,
): StreamChannel {
  const merged = new MergedStream({ endsWithSources: false });
  void search(ports, hosts, query).then((result) => {
    merged.notice(result);
    merged.endsWithSources = true;
  });
  return merged;
}

/** Queries only the nodes that may have a match. The index has no tasks, so a search for a task goes to every node. */
async function search(
  ports: SearchPorts,
  hosts: Hosts,
  { filter, nodeIds }: RetainedLogsQuery,
): Promise<RetainedLogsResult> {
  const result: RetainedLogsResult = { type: 'retainedLogs', tasks: [], total: 0, missing: [] };
  const { tasks: taskRefs = [], services = [], stacks = [] } = filter.select ?? {};
  const isTasksOnly = taskRefs.length > 0 && services.length + stacks.length + nodeIds.length === 0;
  const allFound = Promise.withResolvers<undefined>();
  const searchNode = async ({ id: nodeId, status }: Node): Promise<void> => {
    const select = nodeIds.includes(nodeId) ? undefined : filter.select;
    const mayHave = ports.retainedLogs.mayHave(nodeId, select);
    if (mayHave === false && taskRefs.length === 0) {
      return;
    }
    const isIndexed = mayHave === true;
    if (status.state !== 'ready') {
      if (ports.retainedLogs.mayHave(nodeId, undefined) !== false) {
        result.missing.push({ nodeId, code: 'down', reason: `the node is ${status.state}`, isIndexed });
      }
      return;
    }
    try {
      const request = {
        ask: 'retainedLogs',
        filter: defined<RetainedLogsFilter>({ ...filter, select }),
      } as const;
      const { tasks, total } = await hosts.request(nodeId, request, SEARCH_TIMEOUT_MS);
      result.tasks.push(...tasks.map((task) => ({ ...task, nodeId })));
      result.total += total;
    } catch (error) {
      const code = isSwarmError(error, 'deadline_exceeded') ? 'timeout' : 'failed';
      result.missing.push({ nodeId, code, reason: errorMessage(error), isIndexed });
    }
    if (isTasksOnly && taskRefs.every((ref) => result.tasks.some(({ taskId }) => taskId === ref))) {
      allFound.resolve(undefined);
    }
  };
  const nodes = ports.view((tx) => tx.list('node'));
  await Promise.race([Promise.all(nodes.map(searchNode)), allFound.promise]);
  return {
    ...result,
    tasks: result.tasks.toSorted(newestFirst).slice(0, filter.limit),
    missing: [...result.missing],
  };
}

/** Searches the nodes for retained logs, from any manager. */
export async function findRetainedLogs(
  streams: { openStream(request: StreamRequest): Promise<StreamChannel> },
  query: Omit<RetainedLogsQuery, 'kind'>,
): Promise<RetainedLogsResult> {
  const channel = await streams.openStream({ kind: 'findRetainedLogs', ...query });
  return new Promise((resolve, reject) => {
    channel.onItem((item) => {
      if (item.type === 'retainedLogs') {
        resolve(item);
      }
    });
    channel.onClose((error) => {
      reject(error ?? new SwarmError('unavailable', 'the leader ended the search for logs; try again'));
    });
  });
}
