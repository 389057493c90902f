import { Inject, UseFilters } from '@nestjs/common';
import { WebSocketGateway } from '@nestjs/websockets';
import { SOCKETS } from '@skep/contract';
import {
  controlsOf,
  unwrapNodeError,
  type HostClient,
  type StreamChannel,
  type StreamRequest,
} from '@skep/controlplane';
import { SwarmError, type Clock } from '@skep/kernel';

import { HostsService, type NodeRef } from '../agents/hosts.service.ts';
import { CLOCK } from '../core/tokens.ts';
import { LOG_SOCKET, BaseLogsGateway } from './base-logs.gateway.ts';
import { FrameFilter, type Connection, type SocketOptions } from './connection.ts';
import { LogReader, type Start, type LogParts } from './log-reader.ts';
import type { SearchTarget } from './log-search-node.ts';
import type { Search, SearchScope } from './log-search.ts';

const OPTIONS: SocketOptions = { ...SOCKETS.containerLogs, ...LOG_SOCKET };

/** Streams the logs of any container of a node. It uses the frames of the log socket. */
@WebSocketGateway(0, OPTIONS)
@UseFilters(FrameFilter)
export class ContainerLogsGateway extends BaseLogsGateway {
  constructor(
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {
    super();
  }

  protected override read(
    { params, socket }: Connection,
    frame: Start,
    opened: (reader: LogReader) => void,
  ): void {
    assertNoSelection(frame);
    const { node = '', container = '' } = params;
    const parts = containerLogs(this.hosts.client, this.hosts.resolveNode(node), container);
    const reader = new LogReader({ ...parts, socket, clock: this.clock });
    opened(reader);
    reader.read({ sources: parts.sources.find(frame.select) }, frame);
  }

  protected override async scopeOf({ params }: Connection, frame: Search): Promise<SearchScope> {
    assertNoSelection(frame);
    const { node = '', container = '' } = params;
    const host = this.hosts.resolveNode(node);
    const { sources } = containerLogs(this.hosts.client, host, container);
    const task = sources.task(container);
    const target: SearchTarget = {
      node: host.node,
      tasks: [task],
      search: (query) => this.hosts.client.read(host.nodeId, { ...query, logs: [{ container }] }),
    };
    return Promise.resolve({ startedAtMs: this.clock.nowMs(), tasks: [task], targets: [target], gaps: [] });
  }
}

function assertNoSelection({ select }: Start | Search): void {
  if (Object.keys(select).length > 0) {
    throw new SwarmError('invalid_argument', 'select: must be empty, because the URL selects the container');
  }
}

/** Adapts a container to a {@link LogReader}, which treats it as a single task. */
function containerLogs(hosts: HostClient, host: NodeRef, container: string): LogParts {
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
          throw new SwarmError('internal', 'container logs require a host stream');
        }
        return withTaskId(await hosts.open(nodeId, request.open), container);
      },
    },
  };
}

/** Adds the task ID to the lines from a host, and unwraps its errors. */
function withTaskId(channel: StreamChannel, taskId: string): StreamChannel {
  return {
    ...controlsOf(channel),
    onItem: (callback) => {
      channel.onItem((item) => {
        callback(item.type === 'lines' ? { ...item, taskId } : item);
      });
    },
    onClose: (callback) => {
      channel.onClose((error) => {
        callback(error === undefined ? undefined : unwrapNodeError(error));
      });
    },
    send: (input) => channel.send(input),
  };
}
