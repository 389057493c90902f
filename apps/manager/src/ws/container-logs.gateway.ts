import { Inject, UseFilters } from '@nestjs/common';
import { WebSocketGateway } from '@nestjs/websockets';
import { SOCKETS } from '@skep/contract';
import { SwarmError, type Clock } from '@skep/kernel';

import { HostsService } from '../agents/hosts.service.ts';
import { CLOCK } from '../core/tokens.ts';
import { FrameFilter, type Connection, type SocketOptions } from './connection.ts';
import { containerLogs } from './container-logs.ts';
import { LogReader, type Start } from './log-reader.ts';
import { LOG_SOCKET, BaseLogsGateway } from './log-sockets.ts';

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
    if (Object.keys(frame.select).length > 0) {
      throw new SwarmError(
        'invalid_argument',
        'select: must be empty, because the URL selects the container',
      );
    }
    const { node = '', container = '' } = params;
    const parts = containerLogs(this.hosts.client, this.hosts.resolveNode(node), container);
    const reader = new LogReader({ ...parts, socket, clock: this.clock });
    opened(reader);
    reader.read(parts.sources.find(frame.select), frame);
  }
}
