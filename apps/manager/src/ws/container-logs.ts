import type { HostClient, StreamChannel, StreamRequest } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';

import type { NodeRef } from '../agents/hosts.service.ts';
import type { LogParts } from './log-reader.ts';

/** Adapts a container to a {@link LogReader}, which treats it as a single task. */
export function containerLogs(hosts: HostClient, host: NodeRef, container: string): LogParts {
  const { nodeId, node } = host;
  return {
    sources: {
      find: () => [{ taskId: container }],
      request: (_source, options) => ({
        kind: 'host',
        nodeId,
        open: { kind: 'containerLogs', container, ...options },
      }),
      task: (id) => ({ id, service: container, slot: 0, nodeId, node, version: 0 }),
    },
    controlPlane: {
      openStream: async (request: StreamRequest) => {
        if (request.kind !== 'host') {
          throw new SwarmError('internal', 'only a host is asked for the logs of a container');
        }
        return withTaskId(await hosts.open(nodeId, request.open), container, (error) =>
          hosts.toNodeError(error),
        );
      },
    },
  };
}

/** Adds the task ID to the lines from a host, and unwraps its errors. */
function withTaskId(
  channel: StreamChannel,
  taskId: string,
  unwrapError: (error: SwarmError) => SwarmError,
): StreamChannel {
  return {
    onItem: (callback) => {
      channel.onItem((item) => {
        callback(item.type === 'lines' ? { ...item, taskId } : item);
      });
    },
    onClose: (callback) => {
      channel.onClose((error) => {
        callback(error === undefined ? undefined : unwrapError(error));
      });
    },
    onDrain: (callback) => {
      channel.onDrain(callback);
    },
    send: (input) => channel.send(input),
    pause: () => {
      channel.pause();
    },
    resume: () => {
      channel.resume();
    },
    close: () => {
      channel.close();
    },
  };
}
