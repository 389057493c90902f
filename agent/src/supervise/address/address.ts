import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isFloatingLabel } from '../../network/kernel/floating-label.ts';
import { canBindAddress } from '../../network/kernel/local-address.ts';

import { SwarmError, defined, formatHostPort, formatIp, parseHostPort, parseIp, unwrap } from '@skep/kernel';

export const MANAGER_PORT = 2377;

export interface HostAddress {
  readonly iface: string;
  readonly address: string;
  readonly family: 'IPv4' | 'IPv6';
  readonly internal: boolean;
  /** The address with its prefix length. */
  readonly cidr?: string;
}

/** Bridges and tunnels of container engines. Other hosts cannot reach their addresses. */
export const ENGINE_INTERFACE = /^(docker|br-|veth|skep|vx|sk)/;

/** Returns the host's addresses, without IPv6 link-local ones and the floating IP. */
export function hostAddresses(): HostAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([iface, addresses]) =>
    (addresses ?? [])
      .filter((one) => (one.family === 'IPv4' ? !isFloatingLabel(iface) : one.scopeid === 0))
      .map(({ address, family, internal, cidr }) =>
        defined({ iface, address, family, internal, cidr: cidr ?? undefined }),
      ),
  );
}

/** Prefers IPv4 addresses, as Swarm does. */
function preferIpv4(addresses: readonly HostAddress[]): readonly HostAddress[] {
  const ipv4 = addresses.filter(({ family }) => family === 'IPv4');
  return ipv4.length > 0 ? ipv4 : addresses;
}

/** Normalizes an IP address, because addresses are compared as strings. */
function canonicalIp(host: string): string {
  const address = parseIp(host);
  return address === undefined ? host : formatIp(address);
}

type AddressFlag = '--advertise-addr' | '--data-path-addr' | '--listen-addr';

/**
 * Resolves an IP address or interface name to an IP address, ignoring any port. Defaults to the host's only address.
 * @throws SwarmError `invalid_argument` with Swarm's message if there is no address or more than one.
 */
export function resolveAddress(
  input: string | undefined,
  flag: AddressFlag,
  addresses: readonly HostAddress[] = hostAddresses(),
): string {
  if (input === undefined || input === '') {
    return onlyAddress(addresses, flag);
  }
  // Interface names can contain characters that are invalid in an address (`eth0@if3`, `eth0.100`).
  const matching = preferIpv4(addresses.filter(({ iface }) => iface === input));
  const host = matching.length > 0 ? input : unwrap(parseHostPort(input)).host;
  if (isIP(host) !== 0) {
    const ip = canonicalIp(host);
    if (ip === '0.0.0.0' || ip === '::') {
      throw new SwarmError(
        'invalid_argument',
        `${flag} must be a non-zero IP address or network interface (with optional port number)`,
      );
    }
    return ip;
  }
  return addressOfInterface(host, addresses, flag);
}

function onlyAddress(addresses: readonly HostAddress[], flag: AddressFlag): string {
  const [first, second] = preferIpv4(
    addresses.filter(({ iface, internal }) => !internal && !ENGINE_INTERFACE.test(iface)),
  );
  if (first === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `could not find the system's IP address - specify one with ${flag}`,
    );
  }
  if (second !== undefined) {
    const where =
      first.iface === second.iface
        ? `on interface ${first.iface} (${first.address} and ${second.address})`
        : `on different interfaces (${first.address} on ${first.iface} and ${second.address} on ${second.iface})`;
    throw new SwarmError(
      'invalid_argument',
      `could not choose an IP address to advertise since this system has multiple addresses ${where} - ` +
        `specify one with ${flag}`,
    );
  }
  return first.address;
}

function addressOfInterface(name: string, addresses: readonly HostAddress[], flag: AddressFlag): string {
  const matching = preferIpv4(addresses.filter(({ iface }) => iface === name));
  const [first, second] = matching;
  if (first === undefined || second !== undefined) {
    const reason =
      first === undefined
        ? `no interface ${name} with an IP address found on this host`
        : `interface ${name} has several addresses (${matching.map(({ address }) => address).join(', ')})`;
    throw new SwarmError('invalid_argument', `${flag}: ${reason}; specify an IP address`);
  }
  return first.address;
}

/** Returns `host:port` of a manager. The port defaults to 2377. @throws SwarmError `invalid_argument`. */
export function managerAddress(text: string): string {
  const { host, port = MANAGER_PORT } = unwrap(parseHostPort(text));
  return formatHostPort(host, port);
}

/** Returns a listen address that covers `advertised`: for IPv6, the IPv4 wildcard becomes the dual-stack one. */
export function listenFor(advertised: string, listen: string): string {
  const { host, port } = unwrap(parseHostPort(listen));
  return isIP(advertised) === 6 && host === '0.0.0.0' && port !== undefined
    ? formatHostPort('::', port)
    : listen;
}

/** Address options of init and join. An empty string counts as unset. */
export interface AddressOptions {
  readonly advertiseAddr?: string;
  readonly dataPathAddr?: string;
  readonly listenAddr?: string;
}

/** Addresses of a cluster member. */
export interface NodeAddresses {
  readonly advertiseAddr: string;
  readonly dataPathAddr?: string;
  readonly listenAddr: string;
}

/** Selects each address from the request, then from the configuration, then from the host's interfaces. */
export function chooseAddresses(
  options: AddressOptions,
  defaults: {
    readonly defaultAdvertiseAddr: string | undefined;
    readonly defaultDataPathAddr: string | undefined;
    readonly listenAddr: string;
  },
): NodeAddresses {
  const nonEmpty = (text: string | undefined): string | undefined => (text === '' ? undefined : text);
  const listen = nonEmpty(options.listenAddr);
  const advertiseAddr = resolveAddress(
    nonEmpty(options.advertiseAddr) ?? defaults.defaultAdvertiseAddr,
    '--advertise-addr',
  );
  const dataPathAddr = dataPathFor(
    advertiseAddr,
    nonEmpty(options.dataPathAddr) ?? nonEmpty(defaults.defaultDataPathAddr),
  );
  return defined({
    advertiseAddr,
    dataPathAddr,
    listenAddr: listenFor(advertiseAddr, listen === undefined ? defaults.listenAddr : listenAddress(listen)),
  });
}

/**
 * Returns the data path address if it differs from the advertised one. Overlay traffic requires IPv4, so a host that
 * advertises IPv6 uses the IPv4 address of the same interface.
 * @throws SwarmError `invalid_argument` if there is none.
 */
export function dataPathFor(
  advertised: string,
  requested: string | undefined,
  addresses: readonly HostAddress[] = hostAddresses(),
): string | undefined {
  const resolved =
    requested === undefined ? undefined : resolveAddress(requested, '--data-path-addr', addresses);
  if (isIP(resolved ?? advertised) !== 6) {
    return resolved;
  }
  const iface = addresses.find(({ address }) => address === advertised)?.iface;
  const ipv4 = addresses.find((one) => one.iface === iface && one.family === 'IPv4');
  if (resolved !== undefined || ipv4 === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `overlay networks require an IPv4 data path address, but ${resolved ?? advertised} is IPv6 - ` +
        'specify an IPv4 address of this host with --data-path-addr',
    );
  }
  return ipv4.address;
}

/** Accepts an interface name, an IP address or a hostname, with an optional port. */
function listenAddress(text: string): string {
  const { host, port = MANAGER_PORT } = unwrap(parseHostPort(text));
  if (!canBindAddress(host)) {
    throw new SwarmError(
      'invalid_argument',
      `--listen-addr: no interface of this host has the address ${host}; behind NAT, set only --advertise-addr`,
    );
  }
  const isInterface = isIP(host) === 0 && hostAddresses().some(({ iface }) => iface === host);
  return formatHostPort(
    isInterface ? addressOfInterface(host, hostAddresses(), '--listen-addr') : host,
    port,
  );
}
