import { addressesMeet, oneAddress, type PortConfig } from '@skep/model';

/** Formats a host port as `tcp/8080`, or `tcp/8080/127.0.0.1` if it is bound to one address. */
export function hostPortText({ protocol, publishedPort, hostIp }: PortConfig): string {
  const address = oneAddress(hostIp);
  const port = `${protocol}/${String(publishedPort)}`;
  return address === undefined ? port : `${port}/${address}`;
}

interface User {
  readonly address: string | undefined;
  readonly serviceId: string;
}

/** Tracks which services use which host ports on one node. */
export class HostPortBook {
  /** Keyed by protocol and port, such as `tcp/8080`. */
  readonly #users = new Map<string, readonly User[]>();

  /** Returns the ID of the service that conflicts with a port, or undefined if the port is free. */
  userOf(text: string): string | undefined {
    const { port, address } = parsed(text);
    return this.#users.get(port)?.find((user) => addressesMeet(user.address, address))?.serviceId;
  }

  hold(text: string, serviceId: string): void {
    const { port, address } = parsed(text);
    this.#users.set(port, [...(this.#users.get(port) ?? []), { address, serviceId }]);
  }

  release(text: string, serviceId: string): void {
    const { port, address } = parsed(text);
    const users = [...(this.#users.get(port) ?? [])];
    const index = users.findIndex((user) => user.serviceId === serviceId && user.address === address);
    const left = users.toSpliced(index, index < 0 ? 0 : 1);
    if (left.length === 0) {
      this.#users.delete(port);
    } else {
      this.#users.set(port, left);
    }
  }
}

function parsed(text: string): { readonly port: string; readonly address: string | undefined } {
  const end = text.indexOf('/', text.indexOf('/') + 1);
  return end < 0
    ? { port: text, address: undefined }
    : { port: text.slice(0, end), address: text.slice(end + 1) };
}
