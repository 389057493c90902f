import { isIP } from 'node:net';

import { formatHostPort, parseHostPort } from '@skep/kernel';

/**
 * Detects a change of this host's IP address. It only follows an advertised address that was local. Any other address
 * (NAT, load balancer, DNS name) is left to the administrator.
 */
export class AddressTracker {
  #addr: string;
  #wasLocal = false;

  constructor(addr: string) {
    this.#addr = addr;
  }

  set(addr: string): void {
    this.#addr = addr;
    this.#wasLocal = false;
  }

  /**
   * Returns the new `host:port` if the advertised address is no longer among the `listed` interface addresses. The
   * replacement is `localAddress`, the local end of a connection to another manager.
   */
  detectChange(listed: readonly string[], localAddress: string | undefined): string | undefined {
    const parsed = parseHostPort(this.#addr);
    if (!parsed.ok) {
      return undefined;
    }
    const { host, port = 0 } = parsed.value;
    if (isIP(host) === 0 || listed.includes(host)) {
      this.#wasLocal = isIP(host) !== 0;
      return undefined;
    }
    if (!this.#wasLocal || localAddress === undefined || !listed.includes(localAddress)) {
      return undefined;
    }
    return formatHostPort(localAddress, port);
  }
}
