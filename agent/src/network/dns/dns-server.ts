import { createSocket } from 'node:dgram';
import type { RemoteInfo, Socket as UdpSocket } from 'node:dgram';
import { createServer } from 'node:net';
import type { Server, Socket } from 'node:net';

import type { Logger } from 'pino';

import type { DnsDecision, DnsQuestion } from './dns-answer.ts';
import { DnsForwarder } from './dns-forward.ts';
import { DNS_MESSAGE_BYTES_MAX, MessageSplitter, withLength } from './dns-framing.ts';
import { RCODE, readQuery, writeAnswer, writeFailure } from './dns-message.ts';

/** The source of the server's answers. */
export interface DnsBackend {
  decide(containerId: string, question: DnsQuestion): DnsDecision;
  /** Returns the upstream resolvers for a name in lower case. Empty if the query must not leave. */
  serversOf(containerId: string, name: string): readonly string[];
  /** See {@link QueryOptions}. */
  openSocketFor(containerId: string, server: string): number | undefined;
}

/** The sockets to which 127.0.0.11:53 is redirected in a container's namespace. The server closes them. */
export interface DnsSockets {
  readonly udp: number;
  readonly tcp: number;
}

/** Queries beyond these limits fail and are not queued. */
const FORWARDS_MAX = 512;
const FORWARDS_PER_CONTAINER_MAX = 128;
const TCP_CONNECTIONS_PER_CONTAINER_MAX = 16;
const TCP_IDLE_MS = 5000;
const FORWARD_TIMEOUT_MS = 2000;

interface Listener {
  readonly udp: UdpSocket;
  readonly tcp: Server;
  readonly connections: Set<Socket>;
  forwards: number;
}

/** The embedded DNS server. Serves each container on sockets in its network namespace. */
export class DnsServer {
  readonly #backend: DnsBackend;
  readonly #logger: Logger;
  readonly #listeners = new Map<string, Listener>();
  readonly #forwarder = new DnsForwarder();
  #forwards = 0;

  constructor(backend: DnsBackend, logger: Logger) {
    this.#backend = backend;
    this.#logger = logger;
  }

  /** Starts serving a container. */
  attach(containerId: string, sockets: DnsSockets): void {
    this.detach(containerId);
    const udp = createSocket('udp4');
    const tcp = createServer({ allowHalfOpen: true });
    const listener: Listener = { udp, tcp, connections: new Set(), forwards: 0 };
    const onError = (err: Error): void => {
      this.#logger.warn({ err, containerId }, 'DNS socket failed');
    };
    udp.on('error', onError);
    tcp.on('error', onError);
    udp.on('message', (message, sender) => {
      void this.#onDatagram(containerId, listener, { message, sender });
    });
    tcp.on('connection', (socket) => {
      this.#onConnection(containerId, listener, socket);
    });
    udp.bind({ fd: sockets.udp });
    tcp.listen({ fd: sockets.tcp });
    this.#listeners.set(containerId, listener);
  }

  /** Stops serving a container and closes all sockets in its namespace. Idempotent. */
  detach(containerId: string): void {
    const listener = this.#listeners.get(containerId);
    if (listener !== undefined) {
      this.#listeners.delete(containerId);
      listener.udp.close();
      listener.tcp.close();
      for (const connection of listener.connections) {
        connection.destroy();
      }
    }
  }

  close(): void {
    for (const containerId of [...this.#listeners.keys()]) {
      this.detach(containerId);
    }
  }

  async #onDatagram(
    containerId: string,
    listener: Listener,
    datagram: { readonly message: Buffer; readonly sender: RemoteInfo },
  ): Promise<void> {
    const response = await this.#respond(containerId, listener, {
      message: datagram.message,
      transport: 'udp',
    });
    if (response !== undefined && this.#listeners.get(containerId) === listener) {
      listener.udp.send(response, datagram.sender.port, datagram.sender.address, () => undefined);
    }
  }

  #onConnection(containerId: string, listener: Listener, socket: Socket): void {
    if (listener.connections.size >= TCP_CONNECTIONS_PER_CONTAINER_MAX) {
      socket.destroy();
      return;
    }
    listener.connections.add(socket);
    const splitter = new MessageSplitter();
    let pending = 0;
    // A client may half-close after its queries, and still gets their answers.
    const endWhenAnswered = (): void => {
      if (pending === 0 && socket.readableEnded) {
        socket.end();
      }
    };
    socket.setTimeout(TCP_IDLE_MS);
    socket.on('timeout', () => (pending === 0 ? socket.destroy() : socket.setTimeout(TCP_IDLE_MS)));
    socket.on('end', endWhenAnswered);
    socket.on('drain', () => socket.resume());
    socket.on('error', () => socket.destroy());
    socket.on('close', () => listener.connections.delete(socket));
    socket.on('data', (data) => {
      for (const message of splitter.push(data)) {
        pending += 1;
        void this.#respond(containerId, listener, { message, transport: 'tcp' }).then((response) => {
          pending -= 1;
          if (response !== undefined && socket.writable && !socket.write(withLength(response))) {
            socket.pause();
          }
          endWhenAnswered();
        });
      }
    });
  }

  /** Returns the response to one message, or undefined if it is not a query. Never rejects. */
  async #respond(
    containerId: string,
    listener: Listener,
    request: { readonly message: Buffer; readonly transport: 'udp' | 'tcp' },
  ): Promise<Buffer | undefined> {
    const query = readQuery(request.message);
    if (query === undefined) {
      return undefined;
    }
    const decision = this.#backend.decide(containerId, query.question);
    if (decision.type !== 'forward') {
      const bytesMax = request.transport === 'udp' ? query.udpBytesMax : DNS_MESSAGE_BYTES_MAX;
      return writeAnswer(query, decision, bytesMax);
    }
    const servers = this.#backend.serversOf(
      containerId,
      query.question.name.toLowerCase().replace(/\.$/, ''),
    );
    if (
      servers.length === 0 ||
      this.#forwards >= FORWARDS_MAX ||
      listener.forwards >= FORWARDS_PER_CONTAINER_MAX
    ) {
      return writeFailure(query, RCODE.serverFailure);
    }
    this.#forwards += 1;
    listener.forwards += 1;
    try {
      return await this.#forwarder.forward({
        ...request,
        servers,
        timeoutMs: FORWARD_TIMEOUT_MS,
        openSocketFor: (server) => this.#backend.openSocketFor(containerId, server),
      });
    } catch (err) {
      this.#logger.debug({ err, containerId }, 'failed to forward a DNS query');
      return writeFailure(query, RCODE.serverFailure);
    } finally {
      this.#forwards -= 1;
      listener.forwards -= 1;
    }
  }
}
