import type { TaskUsage } from '@skep/contract';
import { SwarmError, isSwarmError } from '@skep/kernel';

import type { ContainerStats } from '../../engine/api/container-api.ts';
import type { DockerApiContext } from '../context.ts';
import { emptyStatsToDocker, statsToDocker, type DockerStats } from '../convert/stats-json.ts';
import { IN_ALL_PROJECTS } from './other-projects.ts';

const NANO = 1e9;
const TASK_ID = /^[0-9a-z]{25}$/;
/** Only names that end with a task ID or slot are looked up, so removed containers cause no manager requests. */
const TASK_NAME = /(^|\.)[0-9a-z]{25}$|\.\d+$/;

/** Resource usage of a task on another node, in the format of Docker's container stats. */
export interface RemoteStats {
  /** Returns undefined while there is no recent data, and zeros once the task has ended. */
  read(): Promise<DockerStats | undefined>;
}

/** Finds a task by ID, name (`web.1`) or container name (`web.1.<id>`). Only an active manager finds any. */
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
  const fetchUsage = async (query: { id: string[] } | { name: string[] }): Promise<TaskUsage | undefined> =>
    (await swarm.call('listTaskUsage', { query, headers: IN_ALL_PROJECTS })).items[0];
  const found = await fetchUsage(TASK_ID.test(id) ? { id: [id] } : { name: [`=${name}`] });
  if (found === undefined) {
    return undefined;
  }
  const container = { id: found.id, name: `${found.name}.${found.id}` };
  let last: TaskUsage | undefined = found;
  let fetchedMs = nowMs();
  let nextMs = nextPollMs(found, fetchedMs);
  return {
    read: async () => {
      if (last !== undefined && nowMs() >= nextMs) {
        try {
          last = await fetchUsage({ id: [found.id] });
          fetchedMs = nowMs();
        } catch (error: unknown) {
          // A leader election may be in progress. Keep the client connected and let the cached data age.
          if (!isSwarmError(error, 'unavailable')) {
            throw error;
          }
        }
        nextMs = nextPollMs(last, nowMs());
      }
      if (last === undefined) {
        return emptyStatsToDocker(container);
      }
      const isStale = nowMs() - fetchedMs > STALE_AFTER_INTERVALS * (last.usage?.intervalMs ?? 0);
      return isStale ? undefined : toDockerStats(container, last);
    },
  };
}

const POLL_INTERVAL_MIN_MS = 1_000;
/** Data is stale after this many reporting intervals, as on the managers. */
const STALE_AFTER_INTERVALS = 3;

/** Returns the time of the next poll. The managers have no new data before the next sample. */
function nextPollMs(task: TaskUsage | undefined, nowMs: number): number {
  const { atMs, intervalMs } = task?.usage ?? { atMs: 0, intervalMs: 0 };
  // Clamped because of clock skew between hosts.
  return Math.min(nowMs + intervalMs, Math.max(nowMs + POLL_INTERVAL_MIN_MS, atMs + intervalMs));
}

/** Clients compute CPU usage from two samples, so this builds two, one second apart at the last reported rate. */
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

/** Error for a non-streaming request that arrives before the first sample. */
export function noUsageDataError(ref: string): SwarmError {
  return new SwarmError('unavailable', `no usage data for ${ref} yet: try again in a few seconds`);
}
