import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

/** A TCP relay on loopback, which simulates the network and the proxy between the browser and a manager. */
export class Front {
  /** The URL of the manager that gets new connections. Without one, they get no response. */
  target: string | undefined;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((client) => {
    this.#track(client);
    if (this.target !== undefined) {
      const manager = this.#track(connect(Number(new URL(this.target).port), '127.0.0.1'));
      client.pipe(manager).pipe(client);
    }
  });

  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  /** Stops relaying without closing a connection, like a host that loses power. */
  silence(): void {
    this.target = undefined;
    this.#sockets.forEach((socket) => socket.unpipe());
  }

  /** Closes all connections, as a proxy does when a manager fails its check. */
  switchTo(target: string | undefined): void {
    this.target = target;
    this.#sockets.forEach((socket) => socket.destroy());
  }

  close(): void {
    this.switchTo(undefined);
    this.#server.close();
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket);
    return socket.on('error', () => socket.destroy()).on('close', () => this.#sockets.delete(socket));
  }
}
