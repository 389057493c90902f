import { SubscribeMessage, type OnGatewayConnection, type OnGatewayDisconnect } from '@nestjs/websockets';
import { LogsClientFrame, type LogsServerFrame } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import { By, Frame, type Connection, type SocketOptions } from './connection.ts';
import type { LogReader, Start } from './log-reader.ts';
import { awaitFirstFrame } from './open-sockets.ts';

export const LOG_SOCKET: Omit<SocketOptions, 'path' | 'access' | 'scope'> = {
  isCompressed: true,
  closingFrame: ({ code, message }): LogsServerFrame => ({ t: 'error', code, message }),
  errorCloseCode: 1000,
};

interface Session {
  readonly onStart: () => void;
  reader: LogReader | undefined;
}

/** Base class of the log gateways. A subclass selects the sources, and this class handles the frames. */
export abstract class BaseLogsGateway
  implements OnGatewayConnection<Connection>, OnGatewayDisconnect<Connection>
{
  readonly #sessions = new Map<Connection, Session>();

  /** Resolves the frame's selection and starts reading. `opened` receives the reader before its first line. */
  protected abstract read(connection: Connection, frame: Start, opened: (reader: LogReader) => void): void;

  handleConnection(connection: Connection): void {
    const session: Session = { onStart: awaitFirstFrame(connection.socket, 'no start'), reader: undefined };
    this.#sessions.set(connection, session);
    connection.onAck = (bytes) => session.reader?.ack(bytes);
  }

  handleDisconnect(connection: Connection): void {
    this.#sessions.get(connection)?.reader?.close();
    this.#sessions.delete(connection);
  }

  @SubscribeMessage('start')
  start(@By() connection: Connection, @Frame(LogsClientFrame) frame: Start): void {
    const session = this.#sessions.get(connection);
    if (session === undefined) {
      return;
    }
    if (session.reader !== undefined) {
      throw new SwarmError('failed_precondition', 'start was already sent');
    }
    session.onStart();
    this.read(connection, frame, (reader) => {
      session.reader = reader;
    });
  }
}
