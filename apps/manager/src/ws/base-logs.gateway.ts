import { SubscribeMessage, type OnGatewayConnection, type OnGatewayDisconnect } from '@nestjs/websockets';
import { LogsClientFrame, type LogsServerFrame } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import { closeWhenRead } from './close-when-read.ts';
import { By, Frame, type Connection, type SocketOptions } from './connection.ts';
import type { LogReader, Start } from './log-reader.ts';
import { LogSearch, type Search, type SearchScope } from './log-search.ts';
import { awaitFirstFrame } from './open-sockets.ts';

export const LOG_SOCKET: Omit<SocketOptions, 'path' | 'access' | 'scope'> = {
  isCompressed: true,
  closingFrame: ({ code, message }): LogsServerFrame => ({ t: 'error', code, message }),
  errorCloseCode: 1000,
};

interface Session {
  readonly onStart: () => void;
  reader: Pick<LogReader, 'ack' | 'close'> | undefined;
}

/** Base class of the log gateways. A subclass selects the sources, and this class handles the frames. */
export abstract class BaseLogsGateway
  implements OnGatewayConnection<Connection>, OnGatewayDisconnect<Connection>
{
  readonly #sessions = new Map<Connection, Session>();

  /** Resolves the frame's selection and starts reading. `opened` receives the reader before its first line. */
  protected abstract read(connection: Connection, frame: Start, opened: (reader: LogReader) => void): void;

  /** Resolves the frame's selection to the logs that the client may search. */
  protected abstract scopeOf(connection: Connection, frame: Search): Promise<SearchScope>;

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
    const session = this.#begin(connection);
    if (session !== undefined) {
      this.read(connection, frame, (reader) => {
        session.reader = reader;
      });
    }
  }

  @SubscribeMessage('search')
  search(@By() connection: Connection, @Frame(LogsClientFrame) frame: Search): void {
    const session = this.#begin(connection);
    if (session === undefined) {
      return;
    }
    const search = new LogSearch(frame, (response) => connection.socket.send(JSON.stringify(response)));
    // A page has a bounded size, so it needs no flow control.
    session.reader = { ack: () => undefined, close: () => search.close() };
    this.scopeOf(connection, frame)
      .then((scope) => search.run(scope))
      .then(() => closeWhenRead(connection.socket))
      .catch((error: unknown) => connection.fail(error));
  }

  #begin(connection: Connection): Session | undefined {
    const session = this.#sessions.get(connection);
    if (session?.reader !== undefined) {
      throw new SwarmError('failed_precondition', 'start was already sent');
    }
    session?.onStart();
    return session;
  }
}
