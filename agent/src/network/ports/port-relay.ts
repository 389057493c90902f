import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { networkInterfaces } from 'node:os';

/** The container address and port behind a published port. */
export interface RelayTarget {
  readonly address: string;
  readonly port: number;
}

/** Limit per port, so that one port cannot use up the file descriptors of this process. */
const CONNECTIONS_MAX = 1024;
const UDP_IDLE_MS = 90_000;
/** Datagrams beyond this backlog of a socket are dropped. */
const UDP_QUEUE_MAX = 64;
/** Limits on the sockets for single host addresses behind a UDP port on `::`. */
const ADDRESSES_MAX = 32;
const ADDRESS_SCAN_INTERVAL_MS = 5000;

/**
 * Userland proxy for a published TCP port. It carries only what NAT cannot: connections to ::1, and connections whose
 * address family the container does not have.
 */
export class TcpRelay {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #target: () => RelayTarget | undefined;

  /** @param fd a listening socket, which is closed with the relay. */
  constructor(fd: number, target: () => RelayTarget | undefined) {
    this.#target = target;
    this.#server = createServer({ allowHalfOpen: true, noDelay: true, keepAlive: true }, (client) => {
      this.#proxy(client);
    });
    // A failed accept affects one connection. The port stays open.
    this.#server.on('error', () => undefined);
    this.#server.listen({ fd });
    this.#server.unref();
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) {
      socket.destroy();
    }
  }

  #proxy(client: Socket): void {
    const target = this.#target();
    if (target === undefined || this.#sockets.size >= 2 * CONNECTIONS_MAX) {
      client.destroy();
      return;
    }
    const upstream = connect({ host: target.address, port: target.port, allowHalfOpen: true, noDelay: true });
    for (const [one, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      this.#sockets.add(one);
      one.pipe(other);
      one.on('error', () => other.destroy());
      one.once('close', () => {
        this.#sockets.delete(one);
        other.destroySoon();
      });
    }
  }
}

interface UdpFlow {
  readonly socket: UdpSocket;
  readonly timer: NodeJS.Timeout;
}

/** Userland proxy for a published UDP port. Each client gets its own socket, which identifies the replies to it. */
export class UdpRelay {
  /** By bound address. */
  readonly #listeners = new Map<string, UdpSocket>();
  /** Least recently used first. */
  readonly #flows = new Map<string, UdpFlow>();
  readonly #targetOf: () => RelayTarget | undefined;
  #scannedAtMs = Number.NEGATIVE_INFINITY;

  /** @param fd a socket bound to `hostAddress`, which is closed with the relay. */
  constructor(fd: number, hostAddress: string, targetOf: () => RelayTarget | undefined) {
    this.#targetOf = targetOf;
    const listener = this.#listen(hostAddress, udpSocketFor(hostAddress)).bind({ fd });
    if (hostAddress === '::') {
      listener.on('message', () => {
        this.#bindHostAddresses(listener.address().port);
      });
    }
  }

  close(): void {
    for (const listener of this.#listeners.values()) {
      listener.close();
    }
    this.#listeners.clear();
    for (const key of this.#flows.keys()) {
      this.#drop(key);
    }
  }

  #listen(address: string, listener: UdpSocket): UdpSocket {
    this.#listeners.set(address, listener);
    return listener.on('message', (message, client) => {
      const target = this.#targetOf();
      // Source port 0 is valid, but Node.js throws on a reply to it.
      if (target !== undefined && client.port !== 0 && target.port !== 0) {
        const key = `${address} ${client.address} ${client.port} ${target.address}`;
        const flow = this.#flows.get(key) ?? this.#open(key, { address, client }, target);
        this.#flows.delete(key);
        this.#flows.set(key, flow);
        flow.timer.refresh();
        send(flow.socket, message, target);
      }
    });
  }

  /**
   * A wildcard socket replies from the address that the kernel prefers, and a client that sent to another one drops the
   * reply. Node.js does not report the destination of a datagram, so each address gets a socket once the port is in use.
   */
  #bindHostAddresses(port: number): void {
    if (performance.now() - this.#scannedAtMs < ADDRESS_SCAN_INTERVAL_MS) {
      return;
    }
    this.#scannedAtMs = performance.now();
    const addresses = Object.values(networkInterfaces())
      .flatMap((list = []) => list.filter(({ family, scopeid }) => family === 'IPv6' && scopeid === 0))
      .map(({ address }) => address)
      .slice(0, ADDRESSES_MAX);
    for (const address of this.#listeners.keys()) {
      if (address !== '::' && !addresses.includes(address)) {
        this.#unbind(address);
      }
    }
    for (const address of new Set(addresses.filter((one) => !this.#listeners.has(one)))) {
      const listener = this.#listen(address, udpSocketFor(address, true));
      // An address cannot be bound during duplicate address detection. The next scan tries again.
      const onFailure = (): void => {
        this.#unbind(address);
      };
      listener.once('error', onFailure).bind(port, address, () => listener.off('error', onFailure));
    }
  }

  #unbind(address: string): void {
    this.#listeners.get(address)?.close();
    this.#listeners.delete(address);
  }

  #open(
    key: string,
    from: { readonly address: string; readonly client: RemoteInfo },
    target: RelayTarget,
  ): UdpFlow {
    const [oldest] = this.#flows.keys();
    if (oldest !== undefined && this.#flows.size >= CONNECTIONS_MAX) {
      this.#drop(oldest);
    }
    const socket = udpSocketFor(target.address);
    const timer = setTimeout(() => {
      this.#drop(key);
    }, UDP_IDLE_MS).unref();
    socket.on('message', (message, sender) => {
      const listener = this.#listeners.get(from.address);
      if (listener !== undefined && sender.address === target.address && sender.port === target.port) {
        timer.refresh();
        send(listener, message, from.client);
      }
    });
    return { socket, timer };
  }

  #drop(key: string): void {
    const flow = this.#flows.get(key);
    this.#flows.delete(key);
    clearTimeout(flow?.timer);
    flow?.socket.close();
  }
}

/** A socket error loses one datagram, which UDP allows. */
function udpSocketFor(address: string, reuseAddr = false): UdpSocket {
  return createSocket({ type: address.includes(':') ? 'udp6' : 'udp4', reuseAddr })
    .on('error', () => undefined)
    .unref();
}

function send(socket: UdpSocket, message: Buffer, { address, port }: RelayTarget): void {
  if (socket.getSendQueueCount() < UDP_QUEUE_MAX) {
    socket.send(message, port, address);
  }
}
