import { X509Certificate } from 'node:crypto';
import type { IncomingMessage, Server } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';

import type { Logger } from 'pino';
import { WebSocketServer, type WebSocket } from 'ws';

import { isRootRemoved, parseRoots } from '@skep/io/root-cas';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import { isIssuedBy, type RpcEndpoint } from '@skep/wire';

import type { ChannelPeer, PeerRole } from './channel.ts';
import { peerOf } from './peer-identity.ts';
import { contextOptions, type TlsMaterial } from './tls-options.ts';

/** A connection that passed all checks of its path. */
export interface AcceptedSocket {
  readonly socket: WebSocket;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly peer: ChannelPeer | undefined;
  readonly remoteAddress: string;
}

/** The access rules and handler of a path. */
export interface ServerPath {
  readonly roles: readonly PeerRole[];
  /** Whether a client may connect without a certificate. */
  readonly allowsAnonymous: boolean;
  readonly acceptsExpired: () => boolean;
  readonly frameBytesMax: number;
  readonly accept: (accepted: AcceptedSocket) => void;
}

export function serverPath(endpoint: RpcEndpoint, accept: ServerPath['accept']): ServerPath {
  const { roles, frameBytesMax, clientCertificate } = endpoint;
  const allowsAnonymous = clientCertificate === 'optional';
  return {
    roles,
    frameBytesMax,
    allowsAnonymous,
    acceptsExpired: () => clientCertificate === 'mayBeExpired',
    accept,
  };
}

export interface ManagerServerOptions {
  readonly clusterId: string;
  readonly tls: TlsMaterial;
  readonly logger: Logger;
  /** Returns the rules of a path, or undefined if it has no handler yet. */
  readonly pathOf: (path: string) => ServerPath | undefined;
}

const CONNECTIONS_MAX = 20_000;
/** All nodes connect at once after a failover. The kernel limits it to `net.core.somaxconn`. */
const BACKLOG = 4096;
const HANDSHAKE_TIMEOUT_MS = 10_000;

/** HTTP status lines by error code. */
const STATUS_OF: Readonly<Record<string, string>> = {
  unauthenticated: '401 Unauthorized',
  permission_denied: '403 Forbidden',
  not_found: '404 Not Found',
  unavailable: '503 Service Unavailable',
};

function hasOtherIssuer(socket: TLSSocket, roots: readonly X509Certificate[]): boolean {
  // An absent certificate is an empty object, and a closed socket returns null.
  const { raw } = { ...(socket.getPeerCertificate() as { raw?: Buffer } | null) };
  return raw !== undefined && !isIssuedBy(new X509Certificate(raw), roots);
}

/**
 * The manager port: a TLS 1.3 WebSocket server that requests client certificates. It authorizes each path before it
 * completes the WebSocket handshake.
 */
export class ManagerServer {
  readonly #options: ManagerServerOptions;
  readonly #server: Server & { setSecureContext(options: ReturnType<typeof contextOptions>): void };
  readonly #webSockets = new Map<number, WebSocketServer>();
  /** All connections, including those that are not yet authenticated. */
  readonly #connections = new Set<Socket>();
  /** The connections that have completed the TLS handshake. */
  readonly #secured = new Set<TLSSocket>();
  #caPem: string;
  /** Whether a root was removed. A connection keeps the roots of its start, even if its handshake ends later. */
  #hasRemovedRoot = false;

  constructor(options: ManagerServerOptions) {
    this.#options = options;
    this.#caPem = options.tls.caPem;
    this.#server = createServer(
      {
        ...contextOptions(options.tls),
        requestCert: true,
        // Verified per path, because `/ca/join` needs no certificate.
        rejectUnauthorized: false,
        handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
      },
      (_request, response) => {
        response.writeHead(426, { upgrade: 'websocket', connection: 'close' }).end();
      },
    );
    this.#server.maxConnections = CONNECTIONS_MAX;
    this.#server.on('connection', (socket) => {
      this.#connections.add(socket);
      socket.once('close', () => this.#connections.delete(socket));
    });
    this.#server.on('secureConnection', (socket: TLSSocket) => {
      this.#secured.add(socket);
      socket.once('close', () => this.#secured.delete(socket));
    });
    this.#server.on('upgrade', (request, socket, head) => {
      this.#onUpgrade(request, socket, head);
    });
    this.#server.on('tlsClientError', (error) => {
      options.logger.debug({ err: error }, 'TLS handshake failed');
    });
  }

  /** @throws SwarmError `failed_precondition` when the port cannot be bound. */
  async listen(host: string, port: number): Promise<AddressInfo> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', (error) => {
        const message = `cannot listen on ${host}:${String(port)}: ${errorMessage(error)}`;
        reject(new SwarmError('failed_precondition', message, { cause: error }));
      });
      this.#server.listen({ host, port, backlog: BACKLOG }, resolve);
    });
    this.#server.removeAllListeners('error');
    this.#server.on('error', (error) => {
      this.#options.logger.error({ err: error }, 'the manager port listener failed');
    });
    return this.#server.address() as AddressInfo;
  }

  /** Uses this identity for new connections. If a root is no longer trusted, closes the connections that relied on it. */
  setTls(tls: TlsMaterial): void {
    this.#server.setSecureContext(contextOptions(tls));
    const before = this.#caPem;
    this.#caPem = tls.caPem;
    if (isRootRemoved(before, tls.caPem)) {
      this.#hasRemovedRoot = true;
      const roots = parseRoots(tls.caPem);
      [...this.#secured]
        .filter((socket) => hasOtherIssuer(socket, roots))
        .forEach((socket) => socket.destroy());
    }
  }

  #onUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    socket.on('error', (error) => {
      this.#options.logger.debug({ err: error }, 'a connection failed before it was accepted');
    });
    const url = new URL(request.url ?? '/', 'https://manager');
    try {
      const rules = this.#rulesOf(url.pathname);
      const peer = this.#authorize(socket, url.pathname, rules);
      const webSockets = this.#webSocketServer(rules.frameBytesMax);
      webSockets.handleUpgrade(request, socket, head, (webSocket) => {
        webSocket.on('error', (error) => {
          this.#options.logger.debug({ err: error, path: url.pathname }, 'a connection failed');
        });
        rules.accept({
          socket: webSocket,
          path: url.pathname,
          query: Object.fromEntries(url.searchParams),
          peer,
          remoteAddress: request.socket.remoteAddress ?? '',
        });
      });
    } catch (error) {
      this.#reject(socket, url.pathname, error);
    }
  }

  #rulesOf(path: string): ServerPath {
    const rules = this.#options.pathOf(path);
    if (rules === undefined) {
      throw new SwarmError('not_found', `unknown path ${path}`);
    }
    return rules;
  }

  #authorize(socket: Duplex, path: string, rules: ServerPath): ChannelPeer | undefined {
    if (!(socket instanceof TLSSocket)) {
      throw new SwarmError('unauthenticated', 'the connection is not encrypted');
    }
    if (this.#hasRemovedRoot && hasOtherIssuer(socket, parseRoots(this.#caPem))) {
      throw new SwarmError('unauthenticated', "the certificate is not signed by this cluster's current CA");
    }
    const { clusterId } = this.#options;
    const peer = peerOf(socket, { clusterId, caPem: this.#caPem, takesExpired: rules.acceptsExpired() });
    if (peer === undefined && !rules.allowsAnonymous) {
      throw new SwarmError('unauthenticated', `${path} requires a client certificate of this cluster`);
    }
    if (peer !== undefined && !rules.roles.includes(peer.role)) {
      throw new SwarmError('permission_denied', `a ${peer.role} may not use ${path}`);
    }
    return peer;
  }

  #reject(socket: Duplex, path: string, error: unknown): void {
    const code = isSwarmError(error) ? error.code : 'internal';
    this.#options.logger.warn({ path, code, err: error }, 'rejected a connection to the manager port');
    const status = STATUS_OF[code] ?? '500 Internal Server Error';
    const body = errorMessage(error);
    socket.end(
      `HTTP/1.1 ${status}\r\ncontent-type: text/plain\r\nconnection: close\r\n` +
        `content-length: ${String(Buffer.byteLength(body))}\r\n\r\n${body}`,
    );
  }

  /** Returns the WebSocket server for a frame size limit, because `ws` sets that limit per server. */
  #webSocketServer(frameBytesMax: number): WebSocketServer {
    const found = this.#webSockets.get(frameBytesMax);
    if (found !== undefined) {
      return found;
    }
    const created = new WebSocketServer({
      noServer: true,
      perMessageDeflate: false,
      clientTracking: false,
      skipUTF8Validation: true,
      maxPayload: frameBytesMax,
    });
    this.#webSockets.set(frameBytesMax, created);
    return created;
  }

  /** Stops listening and destroys all connections. */
  async close(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#server.close(() => {
        resolve();
      });
      this.#connections.forEach((socket) => socket.destroy());
    });
  }
}
