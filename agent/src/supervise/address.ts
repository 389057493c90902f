import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';

import {
  SwarmError,
  defined,
  formatHostPort,
  formatIp,
  parseHostPort,
  parseIp,
  type HostPort,
} from '@skep/kernel';

const MANAGER_PORT = 2377;

export interface HostAddress {
  readonly iface: string;
  readonly address: string;
  readonly family: 'IPv4' | 'IPv6';
  readonly internal: boolean;
  /** The address with its prefix length. */
  readonly cidr?: string;
}

/** Bridges and tunnels that engines make are no way to reach a host. */
export const OWN_INTERFACE = /^(docker|br-|veth|skep|vx|sk)/;

/** All addresses but those that mean something on one link only. */
export function hostAddresses(): HostAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([iface, addresses]) =>
    (addresses ?? [])
      .filter((one) => one.family === 'IPv4' || one.scopeid === 0)
      .map(({ address, family, internal, cidr }) =>
        defined({ iface, address, family, internal, cidr: cidr ?? undefined }),
      ),
  );
}

/** Those of IPv4 where there are any, as Swarm prefers them. */
function preferred(addresses: readonly HostAddress[]): readonly HostAddress[] {
  const ipv4 = addresses.filter(({ family }) => family === 'IPv4');
  return ipv4.length > 0 ? ipv4 : addresses;
}

function parsed(text: string): HostPort {
  const result = parseHostPort(text);
  if (!result.ok) {
    throw result.error;
  }
  return result.value;
}

/** One way to write each address: interfaces are found by comparing text. */
function canonicalIp(host: string): string {
  const address = parseIp(host);
  return address === undefined ? host : formatIp(address);
}

type AddressFlag = '--advertise-addr' | '--data-path-addr' | '--listen-addr';

/**
 * The address that an IP address or the name of an interface (either with a port, which is ignored) stands for; with
 * nothing given the only one this host has.
 * @throws SwarmError `invalid_argument` with Swarm's words when there is none or more than one.
 */
export function resolveAddress(
  given: string | undefined,
  flag: AddressFlag,
  addresses: readonly HostAddress[] = hostAddresses(),
): string {
  if (given === undefined || given === '') {
    return onlyAddress(addresses, flag);
  }
  // Names of interfaces may hold what no address has (`eth0@if3`, `eth0.100`).
  const own = preferred(addresses.filter(({ iface }) => iface === given));
  const host = own.length > 0 ? given : parsed(given).host;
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
  const [first, second] = preferred(
    addresses.filter(({ iface, internal }) => !internal && !OWN_INTERFACE.test(iface)),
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
  const own = preferred(addresses.filter(({ iface }) => iface === name));
  const [first, second] = own;
  if (first === undefined || second !== undefined) {
    const reason =
      first === undefined
        ? `no interface ${name} with an IP address found on this host`
        : `interface ${name} has several addresses (${own.map(({ address }) => address).join(', ')})`;
    throw new SwarmError('invalid_argument', `${flag}: ${reason}; specify an IP address`);
  }
  return first.address;
}

/** `host:port` for a manager; 2377 when no port is given. @throws SwarmError `invalid_argument`. */
export function managerAddress(text: string): string {
  const { host, port = MANAGER_PORT } = parsed(text);
  return formatHostPort(host, port);
}

/** Where to listen so that `advertised` is reached: "everywhere" of IPv4 becomes that of both families. */
export function listenFor(advertised: string, listen: string): string {
  const { host, port } = parsed(listen);
  return isIP(advertised) === 6 && host === '0.0.0.0' && port !== undefined
    ? formatHostPort('::', port)
    : listen;
}

/** Addresses that init and join may be given; empty counts as not given. */
export interface WantedAddresses {
  readonly advertiseAddr?: string;
  readonly dataPathAddr?: string;
  readonly listenAddr?: string;
}

/** Addresses of a node that is part of a swarm. */
export interface NodeAddresses {
  readonly advertiseAddr: string;
  readonly dataPathAddr?: string;
  readonly listenAddr: string;
}

/** What was asked for, else what swarmd was started with, else what this host has. */
export function chooseAddresses(
  wanted: WantedAddresses,
  defaults: {
    readonly defaultAdvertiseAddr: string | undefined;
    readonly defaultDataPathAddr: string | undefined;
    readonly listenAddr: string;
  },
): NodeAddresses {
  const given = (text: string | undefined): string | undefined => (text === '' ? undefined : text);
  const listen = given(wanted.listenAddr);
  const advertiseAddr = resolveAddress(
    given(wanted.advertiseAddr) ?? defaults.defaultAdvertiseAddr,
    '--advertise-addr',
  );
  const dataPathAddr = dataPathFor(
    advertiseAddr,
    given(wanted.dataPathAddr) ?? given(defaults.defaultDataPathAddr),
  );
  return defined({
    advertiseAddr,
    dataPathAddr,
    listenAddr: listenFor(advertiseAddr, listen === undefined ? defaults.listenAddr : listenAddress(listen)),
  });
}

/**
 * The address for traffic between containers, when it is another than the advertised one: that traffic goes over IPv4,
 * so a host that is known by IPv6 uses the IPv4 address of the same interface.
 * @throws SwarmError `invalid_argument` when there is none.
 */
export function dataPathFor(
  advertised: string,
  given: string | undefined,
  addresses: readonly HostAddress[] = hostAddresses(),
): string | undefined {
  const named = given === undefined ? undefined : resolveAddress(given, '--data-path-addr', addresses);
  if (isIP(named ?? advertised) !== 6) {
    return named;
  }
  const iface = addresses.find(({ address }) => address === advertised)?.iface;
  const beside = addresses.find((one) => one.iface === iface && one.family === 'IPv4');
  if (named !== undefined || beside === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `overlay networks require an IPv4 data path address, but ${named ?? advertised} is IPv6 - ` +
        'specify an IPv4 address of this host with --data-path-addr',
    );
  }
  return beside.address;
}

/** An interface, an address or a name, with or without a port. */
function listenAddress(text: string): string {
  const { host, port = MANAGER_PORT } = parsed(text);
  const isInterface = isIP(host) === 0 && hostAddresses().some(({ iface }) => iface === host);
  return formatHostPort(
    isInterface ? addressOfInterface(host, hostAddresses(), '--listen-addr') : host,
    port,
  );
}
