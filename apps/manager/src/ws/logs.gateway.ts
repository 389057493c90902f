import { Inject, UseFilters } from '@nestjs/common';
import { WebSocketGateway } from '@nestjs/websockets';
import { SOCKETS, type LogsSelect } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { defined, type Clock } from '@skep/kernel';
import { isFiltered } from '@skep/store';

import { CLOCK, CONTROL_PLANE } from '../core/tokens.ts';
import { qualifyRefs } from '../request/qualify-input.ts';
import { LOG_SOCKET, BaseLogsGateway } from './base-logs.gateway.ts';
import { FrameFilter, type Connection, type SocketOptions } from './connection.ts';
import { LogReader, type Start } from './log-reader.ts';
import { taskSearchScope } from './log-search-scope.ts';
import type { Search, SearchScope } from './log-search.ts';
import { selectLogs } from './log-selection.ts';
import { LogSources } from './log-sources.ts';

const OPTIONS: SocketOptions = { ...SOCKETS.logs, ...LOG_SOCKET };

/** Streams the merged logs of many tasks from any node. */
@WebSocketGateway(0, OPTIONS)
@UseFilters(FrameFilter)
export class LogsGateway extends BaseLogsGateway {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LogSources) private readonly sources: LogSources,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {
    super();
  }

  protected override read(connection: Connection, frame: Start, opened: (reader: LogReader) => void): void {
    const { controlPlane, sources, clock } = this;
    const reader = new LogReader({ socket: connection.socket, controlPlane, sources, clock });
    opened(reader);
    selectLogs(controlPlane, this.#qualify(connection, frame.select), frame)
      .then((selection) => {
        reader.read(selection, frame);
      })
      .catch((error: unknown) => {
        connection.fail(error);
      });
  }

  protected override async scopeOf(connection: Connection, frame: Search): Promise<SearchScope> {
    const startedAtMs = this.clock.nowMs();
    const select = this.#qualify(connection, frame.select);
    return { startedAtMs, ...(await taskSearchScope(this.controlPlane, { ...frame, select })) };
  }

  #qualify(connection: Connection, select: LogsSelect): LogsSelect {
    return this.controlPlane.view((tx) => {
      const names = { tx, project: connection.scope.project };
      const { services, stacks } = select;
      return isFiltered(tx)
        ? defined({
            ...select,
            services: services && qualifyRefs(names, 'service', services),
            stacks: stacks && qualifyRefs(names, 'stack', stacks),
          })
        : select;
    });
  }
}
