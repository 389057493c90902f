import { sleep } from '@skep/io/timers';
import type { StreamOpen, StreamPart } from '@skep/wire';

import type { ContainerApi, ContainerStats } from '../../engine/api/container-api.ts';
import { LINE_OVERHEAD_BYTES, type OpenStream } from './open-stream.ts';

interface StatsPorts {
  readonly containers: Pick<ContainerApi, 'stats'>;
  readonly containerOf: (taskId: string) => string | undefined;
}

/** Streams resource usage samples of tasks until the stream is aborted. */
export async function serveStats(
  { containers, containerOf }: StatsPorts,
  stream: OpenStream,
  open: Extract<StreamOpen, { kind: 'stats' }>,
): Promise<void> {
  const last = new Map<string, ContainerStats>();
  while (!stream.abort.signal.aborted) {
    const samples = await Promise.all(
      open.taskIds.map(async (taskId) => {
        const containerId = containerOf(taskId);
        const sample =
          containerId === undefined ? undefined : await containers.stats(containerId).catch(() => undefined);
        if (sample === undefined) {
          return undefined;
        }
        const before = last.get(taskId);
        last.set(taskId, sample);
        return toTaskStats(taskId, sample, before);
      }),
    );
    const stats = samples.filter((sample) => sample !== undefined);
    await stream.write({ stats }, stats.length * LINE_OVERHEAD_BYTES);
    await sleep(open.everyMs, { signal: stream.abort.signal });
  }
}

function toTaskStats(
  taskId: string,
  sample: ContainerStats,
  before: ContainerStats | undefined,
): NonNullable<StreamPart['stats']>[number] {
  const hostNano = sample.hostCpuNano - (before?.hostCpuNano ?? sample.hostCpuNano);
  const containerNano = sample.cpuUsageNano - (before?.cpuUsageNano ?? sample.cpuUsageNano);
  const interfaces = Object.values(sample.interfaces);
  return {
    taskId,
    cpuPercent: hostNano <= 0 ? 0 : Math.round((containerNano / hostNano) * sample.onlineCpus * 10_000) / 100,
    memoryBytes: Math.max(0, sample.memoryUsageBytes - sample.memoryInactiveFileBytes),
    memoryLimitBytes: sample.memoryLimitBytes,
    rxBytes: interfaces.reduce((sum, { receivedBytes }) => sum + receivedBytes, 0),
    txBytes: interfaces.reduce((sum, { sentBytes }) => sum + sentBytes, 0),
    pids: sample.pids,
  };
}
