import { once } from 'node:events';
import { chmod, chown, unlink } from 'node:fs/promises';
import { ServerResponse, createServer, type IncomingMessage, type Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';

import { API_VERSION_MAX, toErrorResponse, formatApiVersion, parseVersionedPath } from '@skep/docker-api';
import { isErrno } from '@skep/io/fs';
import { SwarmError, defined, errorMessage, unwrap } from '@skep/kernel';

import { peerHeaders, peerOf } from '../audit/unix-peer.ts';
import { ActiveBuilds } from './buildkit/active-builds.ts';
import { buildkitRoutes } from './buildkit/gateway.ts';
import type { DockerApiContext } from './context.ts';
import { Exchange } from './http/exchange.ts';
import { hijackableRequestClass } from './http/hijackable-request.ts';
import { RequestQueue } from './http/request-queue.ts';
import { Router, type Route } from './http/router.ts';
import { buildRoutes } from './routes/builds.ts';
import { containerStreamRoutes } from './routes/container-streams.ts';
import { containerRoutes } from './routes/containers.ts';
import { execRoutes } from './routes/execs.ts';
import { imageSearchRoutes } from './routes/image-search.ts';
import { imageTransferRoutes } from './routes/image-transfer.ts';
import { imageRoutes } from './routes/images.ts';
import { networkRoutes } from './routes/networks.ts';
import { nodeRoutes } from './routes/nodes.ts';
import { payloadRoutes } from './routes/payloads.ts';
import { serviceRoutes } from './routes/services.ts';
import { swarmRoutes } from './routes/swarm.ts';
import { systemRoutes } from './routes/system.ts';
import { taskRoutes } from './routes/tasks.ts';
import { volumeRoutes } from './routes/volumes.ts';
import { withSocketAudit } from './socket-audit.ts';
import { unservedRoutes, withRejections } from './support/enforce.ts';

/** Group, mode and origin of the listening socket. */
export interface SocketOptions {
  readonly gid?: number;
  readonly mode?: number;
  /** Listens on a socket that the caller owns, instead of creating one. */
  readonly listen?: (server: Server) => Promise<void>;
}

const DRAIN_BYTES_MAX = 256 * 1024;
const DRAIN_TIMEOUT_MS = 2000;
const PEER_ROUTERS_MAX = 64;
const DEFAULT_SOCKET_MODE = 0o660;

/** Returns all routes in matching order. */
export function apiRoutes(context: DockerApiContext, builds: ActiveBuilds): Route[] {
  return [
    ...systemRoutes(context),
    ...unservedRoutes(),
    ...buildRoutes(context, builds),
    ...buildkitRoutes(context, builds),
    ...containerRoutes(context),
    ...containerStreamRoutes(context),
    ...execRoutes(context),
    ...imageSearchRoutes(context),
    ...imageTransferRoutes(context),
    ...imageRoutes(context),
    ...volumeRoutes(context),
    ...networkRoutes(context),
    ...swarmRoutes(context),
    ...nodeRoutes(context),
    ...serviceRoutes(context),
    ...taskRoutes(context),
    ...payloadRoutes(context),
  ].map(withRejections);
}

/** Serves the Docker Engine API on a unix socket, for `docker -H unix://<path>`. */
export class DockerApiServer {
  readonly #context: DockerApiContext;
  readonly #builds: ActiveBuilds;
  readonly #router: Router;
  /** The routes of each TLS connection, which are bound to its client certificate. */
  readonly #remoteRouters = new WeakMap<Socket, Router>();
  /** The routes of each Unix user. They are kept, because most connections last for one command. */
  readonly #peerRouters = new Map<string, Router>();
  readonly #requests = new RequestQueue();
  readonly #server: Server;
  /** All open connections, including hijacked ones, which the HTTP server does not track. */
  readonly #sockets = new Set<Socket>();

  constructor(context: DockerApiContext) {
    this.#context = context;
    this.#builds = new ActiveBuilds(context);
    this.#router = new Router(apiRoutes(context, this.#builds));
    // Streams have no time limit. Only the headers have a timeout.
    this.#server = createServer({
      requestTimeout: 0,
      headersTimeout: 30_000,
      keepAliveTimeout: 60_000,
      IncomingMessage: hijackableRequestClass((method, url) => this.#isHijackRoute(method, url)),
    });
    this.#server.on('request', (request, response) => {
      this.#requests.add(request.socket, response, () => void this.#serve(request, response));
    });
    this.#server.on('upgrade', (request, _socket, head) => {
      this.#serveUpgrade(request, head);
    });
    this.#server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
    this.#server.on('clientError', (_, socket) => {
      socket.end('HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
    });
  }

  /** Listens on `socketPath`, replacing a stale socket file. */
  async listen(socketPath: string, options: SocketOptions = {}): Promise<void> {
    if (options.listen === undefined) {
      await this.#createSocket(socketPath);
    } else {
      await options.listen(this.#server);
    }
    if (options.gid !== undefined) {
      await chown(socketPath, 0, options.gid);
    }
    await chmod(socketPath, options.mode ?? DEFAULT_SOCKET_MODE);
    this.#context.log.info({ socketPath }, 'Docker API is listening');
  }

  async #createSocket(socketPath: string): Promise<void> {
    await unlink(socketPath).catch((error: unknown) => {
      if (!isErrno(error, 'ENOENT')) {
        throw error;
      }
    });
    await once(this.#server.listen(socketPath), 'listening');
  }

  /** Serves an authenticated TLS connection. `restrict` must return routes that enforce the client's permissions. */
  serveRemote(
    socket: TLSSocket,
    restrict: (context: DockerApiContext, routesOf: (context: DockerApiContext) => Route[]) => Route[],
  ): void {
    const routes = restrict(this.#context, (context) => apiRoutes(context, this.#builds));
    this.#remoteRouters.set(socket, new Router(routes));
    this.#server.emit('connection', socket);
  }

  /** Stops listening and closes all connections. Containers keep running. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
    });
    for (const socket of this.#sockets) {
      socket.destroy();
    }
    await closed;
    await this.#builds.history.flush();
  }

  #routerOf(socket: Socket): Router | undefined {
    const { audit } = this.#context;
    if ('encrypted' in socket) {
      return this.#remoteRouters.get(socket);
    }
    if (audit === undefined) {
      return this.#router;
    }
    const peer = peerOf(socket);
    const key = JSON.stringify([peer]);
    let router = this.#peerRouters.get(key);
    if (router === undefined) {
      const context = { ...this.#context, swarm: audit.swarm.withCredentials(peerHeaders(peer)) };
      router = new Router(withSocketAudit(apiRoutes(context, this.#builds), context, { ...audit, peer }));
      if (this.#peerRouters.size >= PEER_ROUTERS_MAX) {
        this.#peerRouters.clear();
      }
      this.#peerRouters.set(key, router);
    }
    return router;
  }

  #isHijackRoute(method: string, url: string): boolean {
    const versioned = parseVersionedPath(pathOnly(url));
    return versioned.ok && this.#router.find(method, versioned.value.path)?.hijacks === true;
  }

  /** A hijackable request can still end in a normal response, so it also gets a response object. */
  #serveUpgrade(request: IncomingMessage, head: Buffer): void {
    const { socket } = request;
    const response = new ServerResponse(request);
    response.shouldKeepAlive = false;
    response.once('finish', () => {
      socket.end();
      socket.resume();
    });
    socket.on('error', (error) => {
      this.#context.log.debug({ err: error }, 'Docker API client connection failed');
    });
    this.#requests.add(socket, response, () => {
      try {
        response.assignSocket(socket);
      } catch {
        // Node is still sending a response that it generated itself, such as 417.
        socket.destroy();
        return;
      }
      void this.#serve(request, response, { socket, head });
    });
  }

  async #serve(
    request: IncomingMessage,
    response: ServerResponse,
    upgrade?: { readonly socket: Duplex; readonly head: Buffer },
  ): Promise<void> {
    const startedMs = performance.now();
    let exchange: Exchange | undefined;
    response.on('error', () => undefined);
    setCommonHeaders(response, this.#context.versions.product);
    try {
      const url = parseUrl(request.url ?? '/');
      const { version, path } = unwrap(parseVersionedPath(url.pathname));
      const router = this.#routerOf(request.socket);
      const match = router?.find(request.method ?? 'GET', path);
      if (match === undefined) {
        throw new SwarmError('not_found', 'page not found');
      }
      exchange = new Exchange(
        defined({
          request,
          response,
          version,
          path,
          params: match.params,
          query: url.searchParams,
          upgrade,
        }),
      );
      await match.handle(exchange);
    } catch (error) {
      await this.#sendError(error, request, defined({ response, exchange }));
    }
    this.#context.log.debug(
      { method: request.method, url: pathOnly(request.url), durMs: performance.now() - startedMs },
      'Docker API request completed',
    );
  }

  async #sendError(
    error: unknown,
    request: IncomingMessage,
    { response, exchange }: { readonly response: ServerResponse; readonly exchange?: Exchange },
  ): Promise<void> {
    const failure = toErrorResponse(error);
    const logFields = {
      method: request.method,
      url: pathOnly(request.url),
      status: failure.status,
      err: error,
    };
    if (failure.status === 500) {
      this.#context.log.error(logFields, 'Docker API request failed');
    } else {
      this.#context.log.debug(logFields, 'Docker API request rejected');
    }
    if (exchange?.isStarted === true || response.headersSent) {
      exchange?.destroy();
      return;
    }
    if (!request.complete && exchange?.isHijackable !== true) {
      await drainBody(request);
    }
    if (!request.complete) {
      // The rest of the body is not read, so the connection cannot be reused.
      response.setHeader('Connection', 'close');
    }
    const text = `${JSON.stringify(failure.body)}\n`;
    response.statusCode = failure.status;
    response.setHeader('Content-Type', 'application/json');
    response.setHeader('Content-Length', String(Buffer.byteLength(text)));
    response.end(text);
    request.resume();
  }
}

/** Discards a small unread body. A client cut off while sending would report that instead of the error response. */
function drainBody(request: IncomingMessage): Promise<void> {
  return new Promise((resolve) => {
    let size = 0;
    const timer = setTimeout(done, DRAIN_TIMEOUT_MS);
    function onData(chunk: Buffer): void {
      size += chunk.length;
      if (size > DRAIN_BYTES_MAX) {
        done();
      }
    }
    function done(): void {
      clearTimeout(timer);
      request.off('data', onData).off('end', done).off('close', done);
      resolve();
    }
    request.on('data', onData).once('end', done).once('close', done);
    request.resume();
  });
}

function setCommonHeaders(response: ServerResponse, product: string): void {
  response.setHeader('Api-Version', formatApiVersion(API_VERSION_MAX));
  response.setHeader('Docker-Experimental', 'false');
  response.setHeader('Ostype', 'linux');
  response.setHeader('Server', `Skep/${product} (linux)`);
}

function parseUrl(text: string): URL {
  try {
    return new URL(text, 'http://docker');
  } catch (error) {
    throw new SwarmError('invalid_argument', `invalid request path: ${errorMessage(error)}`, {
      cause: error,
    });
  }
}

/** Strips the query, which may contain secrets that must not be logged. */
function pathOnly(url: string | undefined): string {
  return (url ?? '').split('?')[0] ?? '';
}
