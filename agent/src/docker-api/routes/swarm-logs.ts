import type { LogLine } from '@skep/contract';
import { encodeFrame, formatTimeNs } from '@skep/docker-api';
import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';

import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { writeAll } from '../http/streams.ts';
import type { SwarmLogOptions } from '../swarm/manager-logs.ts';
import { logStreams, streamType, timeParameter } from './container-streams.ts';

export interface SwarmLogSelection {
  readonly services?: readonly string[];
  readonly tasks?: readonly string[];
  readonly hasTerminal: boolean;
}

function optionsOf(exchange: Exchange, selection: SwarmLogSelection): SwarmLogOptions {
  const streams = logStreams(exchange);
  const tail = exchange.text('tail') ?? 'all';
  if (tail !== 'all' && !/^\d{1,9}$/.test(tail)) {
    throw new SwarmError('invalid_argument', 'tail value must be a positive integer or "all"');
  }
  const sinceMs = timeParameter(exchange, 'since');
  return defined({
    services: selection.services,
    tasks: selection.tasks,
    ...streams,
    follow: exchange.flag('follow'),
    tail: tail === 'all' ? undefined : Number(tail),
    sinceMs: sinceMs === undefined ? undefined : Math.floor(sinceMs),
    signal: exchange.signal,
  });
}

/** Formats the log details from which Docker clients read the origin of a line. */
function detailsOf(line: LogLine, serviceId: string): string {
  const details = [
    ['com.docker.swarm.node.id', line.node],
    ['com.docker.swarm.service.id', serviceId],
    ['com.docker.swarm.task.id', line.taskId],
  ];
  return details
    .map(([key = '', value = '']) => `${encodeURIComponent(key)}=${encodeURIComponent(value)}`)
    .join(',');
}

/** Streams the logs of a service or task from all nodes, in Docker's framing. */
export async function streamSwarmLogs(
  { swarm }: DockerApiContext,
  exchange: Exchange,
  selection: SwarmLogSelection,
): Promise<void> {
  const options = optionsOf(exchange, selection);
  const withTimestamps = exchange.flag('timestamps');
  const withDetails = exchange.flag('details');
  const serviceId = selection.services?.[0] ?? '';
  const stream = exchange.startStream(streamType(exchange.version, selection.hasTerminal));
  const write = (name: 'stdout' | 'stderr' | 'systemerr', text: string): Promise<boolean> => {
    const bytes = Buffer.from(text);
    return writeAll(stream, selection.hasTerminal ? bytes : encodeFrame(name, bytes));
  };
  try {
    for await (const line of swarm.logs(options)) {
      const time = withTimestamps ? `${formatTimeNs(line.tsNs)} ` : '';
      const details = withDetails ? `${detailsOf(line, serviceId)} ` : '';
      if (!(await write(line.stream, `${time}${details}${line.text}\n`))) {
        return;
      }
    }
  } catch (error) {
    if (!exchange.signal.aborted && !isSwarmError(error, 'cancelled')) {
      await write('systemerr', `Error grabbing logs: ${errorMessage(error)}\n`);
    }
  }
  stream.end();
}
