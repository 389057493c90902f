import type { TaskUsage } from '@skep/contract';
import { SwarmError, isSwarmError } from '@skep/kernel';

import type { ContainerStats } from '../engine/api/container-api.ts';
import type { DockerApiContext } from './context.ts';
import { emptyStatsToDocker, statsToDocker, type DockerStats } from './convert/stats-json.ts';

const NANO = 1e9;
const TASK_ID = /^[0-9a-z]{25}$/;
/** Ends with an id or a slot. Only such names are asked for: containers that are gone are no matter for the managers. */
const TASK_NAME = /(^|\.)[0-9a-z]{25}$|\.\d+$/;

/** The use of a task that runs on another host, as Docker tells that of a container. */
export interface RemoteStats {
  /** Undefined while it is not known; zeros when the task has ended. */
  read(): Promise<DockerStats | undefined>;
}

/**
 * Finds a task of the swarm by its id, its name (`web.1`), or the name of its container (`web.1.<id>`). Undefined where this
 * node cannot ask the swarm, or there is no such task.
 */
export async function findRemoteStats(
  { node, swarm }: Pick<DockerApiContext, 'node' | 'swarm'>,
  ref: string,
  nowMs: () => number = Date.now,
): Promise<RemoteStats | undefined> {
  const name = ref.replace(/^\//, '');
  const { state, isManager } = await node.info();
  if (!TASK_NAME.test(name) || state !== 'active' || !isManager) {
    return undefined;
  }
  const id = name.slice(name.lastIndexOf('.') + 1);
  const ask = async (query: { id: string[] } | { name: string[] }): Promise<TaskUsage | undefined> =>
    (await swarm.call('listTaskUsage', { query })).items[0];
  const found = await ask(TASK_ID.test(id) ? { id: [id] } : { name: [`=${name}`] });
  if (found === undefined) {
    return undefined;
  }
  const container = { id: found.id, name: `${found.name}.${found.id}` };
  let last: TaskUsage | undefined = found;
  let heardMs = nowMs();
  let nextMs = dueMs(found, heardMs);
  return {
    read: async () => {
      if (last !== undefined && nowMs() >= nextMs) {
        try {
          last = await ask({ id: [found.id] });
          heardMs = nowMs();
        } catch (error: unknown) {
          // The managers may be choosing a leader; the clients stay, and what is known grows old.
          if (!isSwarmError(error, 'unavailable')) {
            throw error;
          }
        }
        nextMs = dueMs(last, nowMs());
      }
      if (last === undefined) {
        return emptyStatsToDocker(container);
      }
      const isOld = nowMs() - heardMs > FRESH_PACES * (last.usage?.intervalMs ?? 0);
      return isOld ? undefined : toDockerStats(container, last);
    },
  };
}

const ASK_AGAIN_MS = 1_000;
/** As the managers have it. */
const FRESH_PACES = 3;

/** The managers have nothing new before the next measurement. */
function dueMs(task: TaskUsage | undefined, nowMs: number): number {
  const { atMs, intervalMs } = task?.usage ?? { atMs: 0, intervalMs: 0 };
  // The clocks of hosts differ.
  return Math.min(nowMs + intervalMs, Math.max(nowMs + ASK_AGAIN_MS, atMs + intervalMs));
}

/** Clients compute the share of CPU from two samples: these are a second apart, at the average of the last measurement. */
function toDockerStats(
  container: { readonly id: string; readonly name: string },
  task: TaskUsage,
): DockerStats | undefined {
  const { usage } = task;
  if (usage === undefined) {
    return undefined;
  }
  const onlineCpus = Math.max(1, Math.ceil(task.cpuLimit ?? 1));
  const cpuUsageNano = Math.round((usage.cpuSecondsTotal ?? 0) * NANO);
  const current: ContainerStats = {
    timeMs: usage.atMs,
    cpuUsageNano,
    cpuUserNano: 0,
    cpuSystemNano: 0,
    hostCpuNano: usage.atMs * 1e6 * onlineCpus,
    onlineCpus,
    throttledPeriods: 0,
    throttledNano: 0,
    memoryUsageBytes: usage.memoryUsedBytes ?? 0,
    memoryInactiveFileBytes: 0,
    memoryLimitBytes: task.memoryLimitBytes ?? 0,
    memoryCounters: {},
    pids: usage.pids ?? 0,
    pidsLimit: 0,
    blockReadBytes: usage.readBytesTotal ?? 0,
    blockWriteBytes: usage.writtenBytesTotal ?? 0,
    interfaces:
      usage.receivedBytesTotal === undefined
        ? {}
        : {
            all: {
              ...NO_TRAFFIC,
              receivedBytes: usage.receivedBytesTotal,
              sentBytes: usage.sentBytesTotal ?? 0,
            },
          },
  };
  const before: ContainerStats = {
    ...current,
    timeMs: current.timeMs - 1_000,
    cpuUsageNano: Math.max(0, cpuUsageNano - Math.round((usage.cpusUsed ?? 0) * NANO)),
    hostCpuNano: current.hostCpuNano - NANO * onlineCpus,
  };
  return statsToDocker(container, current, before);
}

const NO_TRAFFIC = {
  receivedBytes: 0,
  receivedPackets: 0,
  receivedErrors: 0,
  receivedDropped: 0,
  sentBytes: 0,
  sentPackets: 0,
  sentErrors: 0,
  sentDropped: 0,
};

/** What a client hears that wants one answer, and there is none yet. */
export function notMeasuredYet(ref: string): SwarmError {
  return new SwarmError(
    'unavailable',
    `no usage data for ${ref} yet: try again in a few seconds, or upgrade its node if it runs an older version of Skep`,
  );
}
