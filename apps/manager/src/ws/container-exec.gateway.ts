import { Inject, UseFilters } from '@nestjs/common';
import { WebSocketGateway } from '@nestjs/websockets';
import { SOCKETS } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { defined, type Clock } from '@skep/kernel';

import { HostsService } from '../agents/hosts.service.ts';
import { CLOCK, CONTROL_PLANE } from '../core/tokens.ts';
import { EXEC_SOCKET, BaseExecGateway, commandOf, type ExecStart } from './base-exec.gateway.ts';
import { FrameFilter, type Connection, type SocketOptions } from './connection.ts';
import { execDetail } from './exec-auditor.ts';
import type { OpenedExec } from './exec-session.ts';
import { resumableExecOptions } from './resumable-exec.ts';

const OPTIONS: SocketOptions = { ...SOCKETS.containerExec, ...EXEC_SOCKET };

/** Runs a command in any running container of a node. It uses the frames of the exec socket. */
@WebSocketGateway(0, OPTIONS)
@UseFilters(FrameFilter)
export class ContainerExecGateway extends BaseExecGateway {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(CLOCK) clock: Clock,
  ) {
    super({ controlPlane, clock, access: SOCKETS.containerExec.access });
  }

  protected override async open(connection: Connection, frame: ExecStart): Promise<OpenedExec> {
    const { node = '', container = '' } = connection.params;
    const { principal, context } = connection;
    const host = this.hosts.resolveNode(node);
    const shell = resumableExecOptions(frame, principal);
    if (frame.resume === undefined) {
      await this.hosts.audit({ principal, requestId: context.requestId }, host, {
        action: 'container.exec',
        target: { kind: 'container', name: container },
        detail: execDetail(frame.cmd?.[0]),
      });
    }
    const channel = await this.hosts.client.open(
      host.nodeId,
      defined({ kind: 'containerExec', container, ...commandOf(frame), shell }),
    );
    return {
      channel,
      isResumable: shell !== undefined,
      hasOwnCodes: true,
      started: { t: 'started', container, node: host.node },
    };
  }
}
