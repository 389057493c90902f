import { Inject, UseFilters } from '@nestjs/common';
import { SubscribeMessage, WebSocketGateway } from '@nestjs/websockets';
import { RUN_UNACKED_INPUT_BYTES_MAX, RunStartFrame, SOCKETS } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { Clock } from '@skep/kernel';

import { actorOf } from '../access/principal.ts';
import { CLOCK, CONTROL_PLANE } from '../core/tokens.ts';
import { resolveTarget } from '../request/qualify-input.ts';
import { EXEC_SOCKET, TerminalGateway } from './base-exec.gateway.ts';
import { By, Frame, FrameFilter, type Connection, type SocketOptions } from './connection.ts';

const OPTIONS: SocketOptions = { ...SOCKETS.run, ...EXEC_SOCKET };

/** Runs a one-off task of a service. The leader creates, audits and removes it. */
@WebSocketGateway(0, OPTIONS)
@UseFilters(FrameFilter)
export class RunGateway extends TerminalGateway {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) clock: Clock,
  ) {
    super({ controlPlane, clock, access: SOCKETS.run.access });
  }

  @SubscribeMessage('start')
  start(@By() connection: Connection, @Frame(RunStartFrame) frame: RunStartFrame): Promise<void> {
    const { t: _type, ...options } = frame;
    return this.begin(connection, options.tty === true, async () => {
      const channel = await this.controlPlane.openStream({
        kind: 'run',
        service: this.controlPlane.view((tx) =>
          resolveTarget(
            { tx, project: connection.scope.project },
            { kind: 'service', ref: connection.params['service'] ?? '' },
          ),
        ),
        options,
        actor: actorOf(connection.principal),
        principal: connection.principal,
        requestId: connection.context.requestId,
      });
      return {
        channel,
        isResumable: false,
        hasOwnCodes: true,
        inputWindowBytes: 2 * RUN_UNACKED_INPUT_BYTES_MAX,
      };
    });
  }

  @SubscribeMessage('close')
  stop(@By() connection: Connection): void {
    this.sessionOf(connection)?.send({ type: 'hangUp' });
  }
}
