import { Inject, UseFilters } from '@nestjs/common';
import { WebSocketGateway } from '@nestjs/websockets';
import { SOCKETS } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, defined, type Clock } from '@skep/kernel';
import { isTaskEnterable } from '@skep/model/task-readiness';
import { resolveTask } from '@skep/orchestrator/core/commands/resolve';

import { CLOCK, CONTROL_PLANE } from '../core/tokens.ts';
import { EXEC_SOCKET, BaseExecGateway, commandOf, type ExecStart } from './base-exec.gateway.ts';
import { FrameFilter, type Connection, type SocketOptions } from './connection.ts';
import { ExecAuditor } from './exec-auditor.ts';
import type { OpenedExec } from './exec-session.ts';
import { LogSources } from './log-sources.ts';
import { resumableExecOptions } from './resumable-exec.ts';

const OPTIONS: SocketOptions = { ...SOCKETS.exec, ...EXEC_SOCKET };

/** Runs a command in a running task on any node. */
@WebSocketGateway(0, OPTIONS)
@UseFilters(FrameFilter)
export class ExecGateway extends BaseExecGateway {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LogSources) private readonly sources: LogSources,
    @Inject(ExecAuditor) private readonly auditor: ExecAuditor,
    @Inject(CLOCK) clock: Clock,
  ) {
    super({ controlPlane, clock, access: SOCKETS.exec.access });
  }

  protected override async open(connection: Connection, frame: ExecStart): Promise<OpenedExec> {
    const ref = connection.params['task'] ?? '';
    const task = this.controlPlane.view((tx) => resolveTask(tx, ref));
    // A resuming client still receives the last output of a shell that ended with its task.
    if (!isTaskEnterable(task) && frame.resume === undefined) {
      throw new SwarmError(
        'failed_precondition',
        `task ${task.id} is not running; its state is ${task.status.state}`,
      );
    }
    const shell = resumableExecOptions(frame, connection.principal);
    if (frame.resume === undefined) {
      await this.auditor.record(connection, task.id, frame.cmd?.[0]);
    }
    const channel = await this.controlPlane.openStream(
      defined({ kind: 'exec', taskId: task.id, ...commandOf(frame), shell }),
    );
    const isResumable = shell !== undefined;
    return {
      channel,
      isResumable,
      // Clients of resumable sessions need the code to decide whether to reconnect.
      hasOwnCodes: isResumable,
      started: { t: 'started', taskId: task.id, node: this.sources.task(task.id).node },
    };
  }
}
