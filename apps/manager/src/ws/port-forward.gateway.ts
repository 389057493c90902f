import { Inject, UseFilters } from '@nestjs/common';
import { SubscribeMessage, WebSocketGateway } from '@nestjs/websockets';
import { PortForwardStartFrame, SOCKETS, holdsHostRight } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, type Clock } from '@skep/kernel';
import { isTaskEnterable } from '@skep/model/task-readiness';

import { hostPermissionsOf } from '../access/authorization.ts';
import { HostsService } from '../agents/hosts.service.ts';
import { findTaskHost, type TaskHost } from '../agents/task-host.ts';
import { CLOCK, CONTROL_PLANE } from '../core/tokens.ts';
import { EXEC_SOCKET, TerminalGateway } from './base-exec.gateway.ts';
import { By, Frame, FrameFilter, type Connection, type SocketOptions } from './connection.ts';
import type { OpenedExec } from './exec-session.ts';

const OPTIONS: SocketOptions = { ...SOCKETS.portForward, ...EXEC_SOCKET };

/** A client's connections to one port share an audit entry for this long, so that they cannot flood the log. */
const AUDIT_INTERVAL_MS = 600_000;
const AUDITED_MAX = 1000;

/** Relays one TCP connection to a port of a running task. */
@WebSocketGateway(0, OPTIONS)
@UseFilters(FrameFilter)
export class PortForwardGateway extends TerminalGateway {
  readonly #auditedAtMs = new Map<string, number>();

  constructor(
    @Inject(CONTROL_PLANE) controlPlane: ControlPlane,
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {
    super({ controlPlane, clock, access: SOCKETS.portForward.access });
  }

  @SubscribeMessage('start')
  start(
    @By() connection: Connection,
    @Frame(PortForwardStartFrame) { port }: PortForwardStartFrame,
  ): Promise<void> {
    return this.begin(connection, true, () => this.#open(connection, port));
  }

  async #open(connection: Connection, port: number): Promise<OpenedExec> {
    const found = this.hosts.view((tx) => findTaskHost(tx, connection.params['task'] ?? ''));
    const { task, host } = found;
    if (!isTaskEnterable(task)) {
      throw new SwarmError(
        'failed_precondition',
        `task ${task.id} is not running; its state is ${task.status.state}`,
      );
    }
    const { role } = connection.principal;
    const allowsHostNetwork = this.hosts.view((tx) =>
      holdsHostRight(role, 'host.network', hostPermissionsOf(tx, connection.principal)),
    );
    if (!allowsHostNetwork && task.spec.networks?.some(({ target }) => target === 'host') === true) {
      throw new SwarmError(
        'permission_denied',
        `task ${task.id} uses the host network, and the role ${role} lacks the permission host.network; an administrator can grant it with "swarm update --deployer-permissions"`,
      );
    }
    const open = { kind: 'connectPort', taskId: task.id, port, allowsHostNetwork } as const;
    const channel = await this.hosts.client.open(host.nodeId, open);
    // No data flows until the channel is attached.
    await this.#audit(connection, found, port);
    return {
      channel,
      isResumable: false,
      hasOwnCodes: true,
      frameOf: (item) => {
        if (item.type === 'output' && item.data.byteLength === 0) {
          return { t: 'started', taskId: task.id, node: host.node };
        }
        return item.type === 'exit' ? { t: 'eof' } : undefined;
      },
    };
  }

  async #audit(
    { principal, context }: Connection,
    { task, host, target }: TaskHost,
    port: number,
  ): Promise<void> {
    const key = [principal.id, principal.from, task.id, port].join(' ');
    const nowMs = this.clock.nowMs();
    if (nowMs - (this.#auditedAtMs.get(key) ?? -Infinity) < AUDIT_INTERVAL_MS) {
      return;
    }
    if (this.#auditedAtMs.size >= AUDITED_MAX) {
      this.#auditedAtMs.clear();
    }
    this.#auditedAtMs.set(key, nowMs);
    await this.hosts.audit({ principal, requestId: context.requestId }, host, {
      action: 'task.portForward',
      target,
      detail: `${String(port)}/tcp`,
    });
  }
}
