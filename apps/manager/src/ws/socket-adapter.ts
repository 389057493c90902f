import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';

import { Inject, Injectable, type WebSocketAdapter, type WsMessageHandler } from '@nestjs/common';
import { API_PREFIX, PROBLEM_MEDIA_TYPE, STREAM_SUBPROTOCOL, toProblem } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { processTimers } from '@skep/io/timers';
import { SwarmError, every } from '@skep/kernel';
import type { Logger } from 'pino';
import { isObservable, lastValueFrom } from 'rxjs';
import { WebSocketServer, type WebSocket } from 'ws';

import { admit, type Admission } from '../access/admit.ts';
import { IGNORE_EXPIRY, assertSignedIn, grantsOf } from '../access/authorization.ts';
import type { Principal } from '../access/principal.ts';
import type { ScopeRequest } from '../access/request-scope.ts';
import { assertAllowedForStack } from '../access/stack-token.ts';
import { Authenticator, assertSameOrigin } from '../auth/authenticator.ts';
import { SessionExtender } from '../auth/session-extender.ts';
import { UNFILTERED_CONTROL_PLANE, LOGGER } from '../core/tokens.ts';
import { toSwarmError } from '../request/problem.filter.ts';
import { contextOf } from '../request/request-context.ts';
import { scopeRequestOf } from '../request/request-refs.ts';
import { Connection, type SocketOptions } from './connection.ts';
import { OpenSockets, closeWithError } from './open-sockets.ts';

/** Largest frame a client may send. */
const PAYLOAD_BYTES_MAX = 1024 * 1024;
/** A socket that does not respond to a ping within this time is terminated. */
const PING_MS = 15_000;

/**
 * Reports whether a client is dead. The pong of a paused socket cannot be read: its client sends input faster than the
 * command consumes it. If that client disconnects, the next pings fail.
 */
export function isGone({ isPaused }: Pick<WebSocket, 'isPaused'>, hasPong: boolean): boolean {
  return !hasPong && !isPaused;
}

interface GatewayRoute {
  readonly options: SocketOptions;
  readonly pattern: RegExp;
  accept: (connection: Connection) => void;
}

/** Nest WebSocket adapter for the manager's listeners. It authenticates, authorizes and routes upgrade requests. */
@Injectable()
export class SocketAdapter implements WebSocketAdapter<GatewayRoute, Connection, SocketOptions> {
  readonly #routes: GatewayRoute[] = [];
  readonly #compressed = new WebSocketServer({
    noServer: true,
    maxPayload: PAYLOAD_BYTES_MAX,
    perMessageDeflate: { threshold: 1024, zlibDeflateOptions: { level: 3 }, concurrencyLimit: 4 },
    handleProtocols: (offered) => (offered.has(STREAM_SUBPROTOCOL) ? STREAM_SUBPROTOCOL : false),
  });
  readonly #plain = new WebSocketServer({
    noServer: true,
    maxPayload: PAYLOAD_BYTES_MAX,
    perMessageDeflate: false,
    handleProtocols: () => false,
  });
  readonly #alive = new Map<WebSocket, boolean>();
  #stopTimer: (() => void) | undefined;

  constructor(
    @Inject(Authenticator) private readonly authenticator: Authenticator,
    @Inject(SessionExtender) private readonly extender: SessionExtender,
    @Inject(OpenSockets) private readonly sockets: OpenSockets,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
  ) {}

  get count(): number {
    return this.#alive.size;
  }

  create(_port: number, options?: SocketOptions): GatewayRoute {
    if (options === undefined) {
      throw new Error('a gateway must declare its socket options');
    }
    const pattern = options.path.replace(/:(\w+)/g, '(?<$1>[^/]+)');
    const route = { options, pattern: new RegExp(`^${API_PREFIX}${pattern}$`), accept: () => undefined };
    this.#routes.push(route);
    this.#stopTimer ??= every(processTimers, PING_MS, () => {
      this.#pingAll();
    });
    return route;
  }

  bindClientConnect(route: GatewayRoute, accept: (connection: Connection) => void): void {
    route.accept = accept;
  }

  bindClientDisconnect(connection: Connection, ended: () => void): void {
    connection.whenEnded(ended);
  }

  bindMessageHandlers(connection: Connection, handlers: readonly WsMessageHandler[]): void {
    const listeners = handlers.map(({ message, callback }) => {
      // Gateways respond through the socket, not with a result. An interceptor's observable runs only when subscribed.
      const listen = async (frame: unknown): Promise<void> => {
        const result: unknown = await callback(frame);
        if (isObservable(result)) {
          await lastValueFrom(result, { defaultValue: undefined });
        }
      };
      return [message, listen] as const;
    });
    connection.listen(new Map(listeners));
  }

  closeClient(connection: Connection): void {
    connection.socket.terminate();
  }

  /** Nest calls this before the gateways have sent their last frames, so {@link closeAll} closes the sockets later. */
  close(): void {
    this.#stopTimer?.();
  }

  /** Closes every socket with "going away". */
  closeAll(): void {
    for (const socket of this.#alive.keys()) {
      socket.close(1001, 'the manager is shutting down');
      setTimeout(() => {
        socket.terminate();
      }, 500).unref();
    }
  }

  /** Handles one upgrade request. A rejection is a problem document with the usual HTTP status. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    socket.on('error', () => {
      socket.destroy();
    });
    try {
      this.#accept(request, socket, head);
    } catch (error: unknown) {
      rejectUpgrade(request, socket, toSwarmError(error));
    }
  }

  #accept(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const { pathname } = new URL(request.url ?? '/', 'http://manager');
    const found = this.#routes
      .map((route) => ({ route, match: route.pattern.exec(pathname) ?? undefined }))
      .find(({ match }) => match !== undefined);
    if (found === undefined) {
      throw new SwarmError('not_found', 'unknown WebSocket route');
    }
    const context = contextOf(request);
    const principal = this.authenticator.authenticate(request);
    if (principal?.kind === 'user' && !context.isForwarded) {
      assertSameOrigin(request, { isChange: false });
    }
    assertSignedIn(principal);
    this.extender.touch(context);
    const { route, match } = found;
    const { access, closingFrame, isCompressed } = route.options;
    const params = Object.fromEntries(
      Object.entries(match?.groups ?? {}).map(([name, value]) => [name, decodeURIComponent(value)]),
    );
    const scopeRequest = {
      ...scopeRequestOf({ ...route.options, isRead: true }, request, { params }),
      // The first frame selects the logs, which can be of any project.
      isWide: access === 'task.logs',
    };
    const admitted = this.#admit(principal, scopeRequest, route.options.path);
    if (admitted instanceof SwarmError && principal.kind !== 'user') {
      throw admitted;
    }
    const server = isCompressed ? this.#compressed : this.#plain;
    server.handleUpgrade(request, socket, head, (accepted) => {
      this.#track(accepted);
      if (admitted instanceof SwarmError) {
        closeWithError({ socket: accepted, closingFrame }, admitted);
        return;
      }
      const connection = new Connection(accepted, { context, ...admitted, params }, route.options);
      route.accept(connection);
      const release = (): void => {
        connection.end();
      };
      this.sockets.add({ socket: accepted, ...admitted, scopeRequest, closingFrame, release });
    });
  }

  #admit(principal: Principal, request: ScopeRequest, path: string): Admission | SwarmError {
    try {
      const admitted = this.controlPlane.view((tx) => admit(tx, principal, request, IGNORE_EXPIRY));
      assertAllowedForStack(
        principal,
        this.controlPlane.view((tx) => grantsOf(tx, principal)),
        path,
      );
      this.sockets.assertCapacity(principal);
      return admitted;
    } catch (error: unknown) {
      return toSwarmError(error);
    }
  }

  #track(socket: WebSocket): void {
    this.#alive.set(socket, true);
    socket.on('pong', () => this.#alive.set(socket, true));
    socket.on('error', (error) => {
      this.logger.debug({ reason: error.message }, 'socket failed');
    });
    socket.on('close', () => this.#alive.delete(socket));
  }

  #pingAll(): void {
    for (const [socket, hasPong] of this.#alive) {
      if (isGone(socket, hasPong)) {
        socket.terminate();
        continue;
      }
      // A paused socket counts as alive, because it may resume just before the next check.
      this.#alive.set(socket, socket.isPaused);
      socket.ping();
    }
  }
}

function rejectUpgrade(request: IncomingMessage, socket: Duplex, error: SwarmError): void {
  const problem = toProblem(error, { requestId: contextOf(request).requestId, instance: request.url ?? '/' });
  const body = JSON.stringify(problem);
  const head = [
    `HTTP/1.1 ${String(problem.status)} ${problem.title}`,
    `Content-Type: ${PROBLEM_MEDIA_TYPE}`,
    `Content-Length: ${String(Buffer.byteLength(body))}`,
    'Connection: close',
  ];
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`);
}
