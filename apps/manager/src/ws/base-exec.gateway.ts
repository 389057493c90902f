import { SubscribeMessage, type OnGatewayConnection, type OnGatewayDisconnect } from '@nestjs/websockets';
import { ExecClientFrame, type Access, type ExecServerFrame } from '@skep/contract';
import type { ControlPlane, StreamRequest } from '@skep/controlplane';
import { SwarmError, type Clock } from '@skep/kernel';

import { authorize } from '../access/authorization.ts';
import { By, Frame, type Connection, type SocketOptions } from './connection.ts';
import { ExecSession, type OpenedExec } from './exec-session.ts';
import { awaitFirstFrame } from './open-sockets.ts';

export type ExecStart = Extract<ExecClientFrame, { t: 'start' }>;
type Resize = Extract<ExecClientFrame, { t: 'resize' }>;

export const EXEC_SOCKET: Omit<SocketOptions, 'path' | 'access' | 'scope'> = {
  isCompressed: false,
  closingFrame: ({ code, message }): ExecServerFrame => ({ t: 'err', code, message }),
  errorCloseCode: 1000,
};

interface Parts {
  readonly controlPlane: ControlPlane;
  readonly clock: Clock;
  /** The access that the socket requires. */
  readonly access: Access;
}

/** Base class of the gateways that relay the streams of a process. A subclass handles `start` and `close`. */
export abstract class TerminalGateway
  implements OnGatewayConnection<Connection>, OnGatewayDisconnect<Connection>
{
  readonly #sessions = new Map<Connection, ExecSession>();
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  handleConnection(connection: Connection): void {
    const session = new ExecSession(connection.socket, awaitFirstFrame(connection.socket, 'no start'));
    this.#sessions.set(connection, session);
    connection.onBytes = (data) => {
      session.stdin(data);
    };
    connection.onAck = (bytes) => {
      session.ack(bytes);
    };
  }

  handleDisconnect(connection: Connection): void {
    const session = this.#sessions.get(connection);
    this.#sessions.delete(connection);
    if (session?.isResumable === true && !this.#isAuthorized(connection)) {
      session.send({ type: 'hangUp' });
    }
    session?.close();
  }

  @SubscribeMessage('resize')
  resize(@By() connection: Connection, @Frame(ExecClientFrame) { cols, rows }: Resize): void {
    this.#sessions.get(connection)?.send({ type: 'resize', cols, rows });
  }

  @SubscribeMessage('eof')
  endInput(@By() connection: Connection): void {
    this.#sessions.get(connection)?.send({ type: 'stdinEnd' });
  }

  protected sessionOf(connection: Connection): ExecSession | undefined {
    return this.#sessions.get(connection);
  }

  /** Handles the `start` frame: opens the stream and connects it to the socket. */
  protected async begin(
    connection: Connection,
    isTty: boolean,
    open: () => Promise<OpenedExec>,
  ): Promise<void> {
    const session = this.#sessions.get(connection);
    if (session === undefined) {
      return;
    }
    session.begin();
    const opened = await open().finally(() => {
      // Early input may have paused the socket, and a rejected client must still be able to close it.
      connection.socket.resume();
    });
    session.attach(opened, isTty);
  }

  /** A resumable session ends with its socket if the user has lost access. */
  #isAuthorized({ principal }: Connection): boolean {
    const { controlPlane, clock, access } = this.#parts;
    const request = { access, nowMs: clock.nowMs() };
    try {
      controlPlane.view((tx) => authorize(tx, principal, request));
      return true;
    } catch {
      return false;
    }
  }
}

/** Base class of the exec gateways. A subclass opens the stream, and this class handles all later frames. */
export abstract class BaseExecGateway extends TerminalGateway {
  /** Audits the exec, and starts or resumes the command on its node. */
  protected abstract open(connection: Connection, frame: ExecStart): Promise<OpenedExec>;

  @SubscribeMessage('close')
  end(@By() connection: Connection): void {
    const session = this.sessionOf(connection);
    if (session?.isResumable !== true) {
      throw new SwarmError(
        'failed_precondition',
        'close is only valid with keep: true; other sessions end when the connection closes',
      );
    }
    session.send({ type: 'hangUp' });
  }

  @SubscribeMessage('start')
  start(@By() connection: Connection, @Frame(ExecClientFrame) frame: ExecStart): Promise<void> {
    return this.begin(connection, frame.tty ?? true, () => this.open(connection, frame));
  }
}

type Command = Omit<Extract<StreamRequest, { kind: 'exec' }>, 'kind' | 'taskId' | 'shell'>;

/** Converts a start frame to the command that is sent to the node. */
export function commandOf({ cmd = [], tty = true, cols, rows, user, env, workingDir }: ExecStart): Command {
  return { command: cmd, tty, cols, rows, user, env, workingDir };
}
