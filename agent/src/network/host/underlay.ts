import { isPublicAddress } from '@skep/model/node-addresses';

import { parseDefaultRouteMtu, parseUnderlayMtu, type IpListings } from '../kernel/parse-ip.ts';
import type { HostFacts } from '../state/plan-input.ts';
import type { ClusterTopology } from '../state/state.ts';

/** Jumbo frames end at a cloud's internet gateway. */
const INTERNET_MTU = 1500;

type UnderlayFacts = Pick<HostFacts, 'underlayMtu' | 'isBehindNat'>;

/** Determines how this host reaches the other nodes. */
export class Underlay {
  readonly #isLocal: (address: string) => boolean;
  /** An address that disappears is lost, not translated: its traffic must not move to another interface. */
  #lastLocalAddress: string | undefined;
  #deviceMtu = INTERNET_MTU;
  /** The source of the MTU. The listings have a route for each task, so they are parsed only when they change. */
  #parsed: { readonly listings: object; readonly address: string | undefined } | undefined;

  constructor(isLocal: (address: string) => boolean) {
    this.#isLocal = isLocal;
  }

  observe(
    { self, peers }: Pick<ClusterTopology, 'self' | 'peers'>,
    listings: Pick<IpListings, 'addresses' | 'routes'>,
  ): UnderlayFacts {
    const address = self.dataPathAddr;
    const isBehindNat = address !== this.#lastLocalAddress && !this.#isLocal(address);
    this.#lastLocalAddress = isBehindNat ? undefined : address;
    if (listings !== this.#parsed?.listings || this.#lastLocalAddress !== this.#parsed.address) {
      const mtu = isBehindNat
        ? parseDefaultRouteMtu(listings)
        : parseUnderlayMtu(listings.addresses, address);
      this.#deviceMtu = mtu ?? this.#deviceMtu;
      this.#parsed = { listings, address: this.#lastLocalAddress };
    }
    const isLimited =
      this.#deviceMtu > INTERNET_MTU &&
      (isBehindNat || (!isPublicAddress(address) && peers.some(({ addr }) => isPublicAddress(addr))));
    return { isBehindNat, underlayMtu: isLimited ? INTERNET_MTU : this.#deviceMtu };
  }
}
