import { addressesOverlap, specificAddress, type PortConfig } from '@skep/model';

/** Formats a host port as `tcp/8080`, or `tcp/8080/127.0.0.1` if it is bound to one address. */
export function hostPortText({ protocol, publishedPort, hostIp }: PortConfig): string {
  const address = specificAddress(hostIp);
  const port = `${protocol}/${String(publishedPort)}`;
  return address === undefined ? port : `${port}/${address}`;
}

interface PortUser {
  readonly address: string | undefined;
  readonly serviceId: string;
}

/** Tracks which services use which host ports on one node. */
export class HostPortTable {
  /** Keyed by protocol and port, such as `tcp/8080`. */
  readonly #users = new Map<string, readonly PortUser[]>();

  /** Returns the ID of the service that conflicts with a port, or undefined if the port is free. */
  userOf(text: string): string | undefined {
    const { port, address } = parseHostPort(text);
    return this.#users.get(port)?.find((user) => addressesOverlap(user.address, address))?.serviceId;
  }

  hold(text: string, serviceId: string): void {
    const { port, address } = parseHostPort(text);
    this.#users.set(port, [...(this.#users.get(port) ?? []), { address, serviceId }]);
  }

  release(text: string, serviceId: string): void {
    const { port, address } = parseHostPort(text);
    const users = [...(this.#users.get(port) ?? [])];
    const index = users.findIndex((user) => user.serviceId === serviceId && user.address === address);
    const remaining = users.toSpliced(index, index < 0 ? 0 : 1);
    if (remaining.length === 0) {
      this.#users.delete(port);
    } else {
      this.#users.set(port, remaining);
    }
  }
}

function parseHostPort(text: string): { readonly port: string; readonly address: string | undefined } {
  const end = text.indexOf('/', text.indexOf('/') + 1);
  return end < 0
    ? { port: text, address: undefined }
    : { port: text.slice(0, end), address: text.slice(end + 1) };
}
