import { generateKeyPairSync, hash } from 'node:crypto';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { SecureContextOptions, Server, TLSSocket } from 'node:tls';

import type { DockerServerSettings } from '@skep/contract';
import { createHalfOpenTlsServer } from '@skep/io/tls-server';
import { networkOf, plainAddress, type Timers } from '@skep/kernel';
import type { Logger } from 'pino';

import type { DockerApiServer } from '../server.ts';
import type { ManagerGate, Peer } from './manager-gate.ts';
import { RemoteConnection } from './remote-connection.ts';

/** How often the access of each connected certificate is checked. */
const RECHECK_MS = 1000;
const HANDSHAKE_TIMEOUT_MS = 10_000;
const KEEP_ALIVE_MS = 60_000;
const CONNECTIONS_MAX = 1000;
/** Also limits clients without a certificate. Several clients can share an address. */
const CONNECTIONS_PER_ADDRESS_MAX = 250;
const CONNECTIONS_PER_CERTIFICATE_MAX = 100;

export interface TlsListenerOptions {
  readonly gate: ManagerGate;
  readonly api: Pick<DockerApiServer, 'serveRemote'>;
  readonly timers: Timers;
  readonly log: Logger;
}

/** Accepts Docker clients with mutual TLS, and closes their connections when their access changes. */
export class TlsListener {
  readonly #options: TlsListenerOptions;
  readonly #server: Server;
  /** The TCP connections by source address, including those that are still in the handshake. */
  readonly #sockets = new Map<string, Set<Socket>>();
  /** The authenticated connections, by the digest of their certificate. */
  readonly #clients = new Map<string, Map<TLSSocket, RemoteConnection>>();

  constructor(options: TlsListenerOptions) {
    this.#options = options;
    this.#server = createHalfOpenTlsServer(
      {
        requestCert: true,
        rejectUnauthorized: true,
        handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
        noDelay: true,
        keepAlive: true,
        keepAliveInitialDelay: KEEP_ALIVE_MS,
      },
      (socket) => this.#accept(socket),
    );
    this.#server.maxConnections = CONNECTIONS_MAX;
    this.#server.on('connection', (socket: Socket) => this.#admit(socket));
    this.#server.on('tlsClientError', (error) => {
      options.log.debug({ err: error.message }, 'TLS handshake with a Docker client failed');
    });
    this.#server.on('error', (error: Error) => {
      options.log.debug({ err: error.message }, 'the Docker API listener failed');
    });
  }

  /** Loads a new key and certificate, and starts listening if it does not yet. Open connections are not affected. */
  async apply({ address, port, caPem }: DockerServerSettings): Promise<void> {
    this.#server.setSecureContext({ ...(await this.#newIdentity()), ca: caPem, minVersion: 'TLSv1.2' });
    if (!this.#server.listening) {
      await once(this.#server.listen(port, address), 'listening');
      this.#options.log.info({ address, port }, 'Docker API is listening for TLS clients');
    }
  }

  close(): void {
    this.#server.close();
    this.#sockets.forEach((open) => open.forEach((socket) => socket.destroy()));
  }

  #admit(socket: Socket): void {
    const from = networkOf(plainAddress(socket.remoteAddress));
    const open = this.#sockets.get(from) ?? new Set<Socket>();
    if (open.size >= CONNECTIONS_PER_ADDRESS_MAX) {
      this.#options.log.debug({ from }, 'rejected a Docker API connection: its address has too many');
      socket.destroy();
      return;
    }
    this.#sockets.set(from, open.add(socket));
    socket.once('close', () => {
      open.delete(socket);
      if (open.size === 0) {
        this.#sockets.delete(from);
      }
    });
  }

  async #newIdentity(): Promise<Pick<SecureContextOptions, 'key' | 'cert'>> {
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    return {
      key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
      cert: await this.#options.gate.signServerKey(
        publicKey.export({ type: 'spki', format: 'pem' }).toString(),
      ),
    };
  }

  #accept(socket: TLSSocket): void {
    const certificate = socket.getPeerX509Certificate();
    const sha256 = certificate === undefined ? '' : hash('sha256', certificate.raw);
    const open = this.#clients.get(sha256) ?? new Map<TLSSocket, RemoteConnection>();
    if (certificate === undefined || open.size >= CONNECTIONS_PER_CERTIFICATE_MAX) {
      socket.destroy();
      return;
    }
    const peer = { sha256, address: plainAddress(socket.remoteAddress) };
    const connection = new RemoteConnection(this.#options.gate, peer);
    open.set(socket, connection);
    socket.once('close', () => open.delete(socket));
    if (!this.#clients.has(sha256)) {
      this.#clients.set(sha256, open);
      this.#watch(peer, open);
    }
    this.#options.api.serveRemote(socket, (context, routesOf) => connection.restrict(context, routesOf));
  }

  #watch(peer: Peer, open: ReadonlyMap<TLSSocket, RemoteConnection>): void {
    this.#options.timers.after(RECHECK_MS, () => {
      if (open.size === 0) {
        this.#clients.delete(peer.sha256);
      } else {
        void this.#recheck(peer, open).then(() => this.#watch(peer, open));
      }
    });
  }

  /** Fails closed: without a response from the manager, the certificate counts as revoked. */
  async #recheck(peer: Peer, open: ReadonlyMap<TLSSocket, RemoteConnection>): Promise<void> {
    const { gate, log } = this.#options;
    const grant = await gate
      .authorize(peer, { access: 'signed-in', audit: 'none', request: '', isRecheck: true })
      .catch(() => undefined);
    for (const [socket, connection] of open) {
      if (!connection.recheck(grant)) {
        log.info(
          { from: socket.remoteAddress, certificate: peer.sha256 },
          'closed a Docker API connection: its access has changed',
        );
        socket.destroy();
      }
    }
  }
}
