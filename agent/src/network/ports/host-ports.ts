import { ERRNO } from '@skep/io/libc/errno';
import { SwarmError, formatHost, isSwarmError, parseIp, requireIp } from '@skep/kernel';
import { coversPort } from '@skep/model';
import { describeReservedPort, type PortPurpose, type ReservedPort } from '@skep/model/reserved-ports';

import type { TransportProtocol } from '../../engine/api/network-provider.ts';
import { hasDockerBridge } from '../kernel/docker-engine.ts';
import { closeFd, openSocket } from '../kernel/libc.ts';
import type { SocketRequest } from '../kernel/libc.ts';
import { TcpRelay, UdpRelay } from './port-relay.ts';
import type { RelayTarget } from './port-relay.ts';

export interface PortRequest {
  readonly owner: string;
  readonly protocol: TransportProtocol;
  /** `0.0.0.0` and `::` are the wildcards of their family. The same port is reserved on all addresses. */
  readonly hostAddresses: readonly string[];
  /** Range of acceptable ports. 0 means any free port. */
  readonly first: number;
  readonly last: number;
  /** A service retries until it gets its port, so it must also wait for a host process that restarts. */
  readonly isService?: boolean;
  /** The container is already running. A port that the policy forbids is suspended instead of rejected. */
  readonly isRunning?: boolean;
  /** The owner requests the port again in each reconcile pass. */
  readonly isPreemptible?: boolean;
  /** Whether IPv4 host addresses get a relay too. IPv6 addresses always get one. */
  readonly isIpv4Relayed?: boolean;
  /** Returns the target for traffic that the kernel cannot translate. */
  readonly relayTo?: (port: number, hostAddress: string) => RelayTarget | undefined;
}

export interface PortPolicy {
  /** Returns the ports that must not be published. */
  list(): readonly ReservedPort[];
  /** Called when a service finds that another process uses a port (`tcp/8080`). */
  noteConflict(key: string): void;
}

interface Reservation {
  readonly owner: string;
  readonly hostAddress: string;
  readonly request: PortRequest;
  readonly port: number;
  /** Closes the socket. Undefined while the port is suspended. */
  close: (() => void) | undefined;
}

/** The kernel's ephemeral range, used as in Docker when no host port is specified. */
const EPHEMERAL_FIRST = 32_768;
const EPHEMERAL_LAST = 60_999;

/**
 * Allocator of published host ports. Each port is reserved by a bound socket that never listens. The kernel refuses
 * untranslated packets, no other process can bind the port, and a port already in use is detected.
 */
export class HostPorts {
  readonly #reservations = new Map<string, Reservation[]>();
  #next = EPHEMERAL_FIRST;
  readonly #policy: PortPolicy;

  constructor(policy: PortPolicy) {
    this.#policy = policy;
  }

  /**
   * Reserves one port for `owner`.
   * @throws SwarmError `already_exists` if all requested ports are in use, `invalid_argument` for a non-local address.
   */
  reserve(request: PortRequest): number {
    for (const address of request.hostAddresses.filter((one) => parseIp(one) === undefined)) {
      throw new SwarmError(
        'invalid_argument',
        `cannot publish port: ${address.slice(0, 80)} is not an IP address`,
      );
    }
    if (request.first === 0) {
      return this.#reserveAny(request);
    }
    for (let port = request.first; port <= request.last; port += 1) {
      if (this.#tryReserve(request, port)) {
        return port;
      }
    }
    throw unavailableError(request, this.purposeOf(`${request.protocol}/${String(request.last)}`, request));
  }

  /** Returns why the policy forbids a port (`tcp/8080`), or undefined if it does not. */
  purposeOf(
    key: string,
    { hostAddresses, isService = false }: Pick<PortRequest, 'hostAddresses' | 'isService'>,
    reserved: readonly ReservedPort[] = this.#policy.list(),
  ): PortPurpose | undefined {
    const [protocol = '', port] = key.split('/');
    return reserved.find(
      (one) =>
        coversPort(one, protocol, Number(port)) &&
        (isService || one.purpose !== 'process') &&
        hostAddresses.some((address) => overlaps(one.address ?? address, address)),
    )?.purpose;
  }

  /** Suspends the ports that the policy now forbids, and binds those again that it allows. */
  enforcePolicy(): void {
    const reserved = this.#policy.list();
    for (const [key, list] of this.#reservations) {
      for (const held of list) {
        if (
          this.purposeOf(key, { ...held.request, hostAddresses: [held.hostAddress] }, reserved) === undefined
        ) {
          held.close ??= tryResume(held);
        } else {
          held.close?.();
          held.close = undefined;
        }
      }
    }
  }

  isSuspended(key: string, hostAddress: string): boolean {
    return (this.#reservations.get(key) ?? []).some(
      (held) => held.hostAddress === hostAddress && held.close === undefined,
    );
  }

  /** Frees a port (`tcp/8080`) on these addresses, if {@link reserveExactly} has reserved it. */
  preempt(key: string, hostAddresses: readonly string[]): void {
    this.#drop(
      key,
      ({ request, hostAddress }) =>
        request.isPreemptible === true && hostAddresses.some((address) => overlaps(hostAddress, address)),
    );
  }

  /** Releases all ports of `owner`. Idempotent. */
  release(owner: string): void {
    for (const key of this.#reservations.keys()) {
      this.#drop(key, (held) => held.owner === owner);
    }
  }

  /**
   * Sets the ports (`tcp/8080`) that `owner` reserves on all IPv4 addresses, or as `binding` specifies. Returns those that
   * another process or owner holds, or that the policy forbids.
   */
  reserveExactly(
    owner: string,
    desired: ReadonlySet<string>,
    binding: Pick<PortRequest, 'hostAddresses' | 'relayTo'> = { hostAddresses: ['0.0.0.0'] },
  ): Set<string> {
    for (const key of this.#reservations.keys()) {
      this.#drop(key, (held) => held.owner === owner && (!desired.has(key) || held.close === undefined));
    }
    const conflicts = new Set<string>();
    for (const key of desired) {
      const isMine = this.#reservations.get(key)?.some((held) => held.owner === owner) ?? false;
      const [protocol, port] = key.split('/');
      const request = {
        owner,
        ...binding,
        isService: true,
        isPreemptible: true,
        first: Number(port),
        last: Number(port),
      };
      if (
        !isMine &&
        !this.#tryReserve({ ...request, protocol: protocol as TransportProtocol }, Number(port))
      ) {
        conflicts.add(key);
      }
    }
    return conflicts;
  }

  close(): void {
    for (const held of [...this.#reservations.values()].flat()) {
      held.close?.();
    }
    this.#reservations.clear();
  }

  #drop(key: string, matches: (held: Reservation) => boolean): void {
    const list = this.#reservations.get(key) ?? [];
    const remaining = list.filter((held) => !matches(held));
    list.filter(matches).forEach((held) => held.close?.());
    if (remaining.length === 0) {
      this.#reservations.delete(key);
    } else {
      this.#reservations.set(key, remaining);
    }
  }

  #reserveAny(request: PortRequest): number {
    const forbidden = this.#policy.list();
    for (let tries = 0; tries <= EPHEMERAL_LAST - EPHEMERAL_FIRST; tries += 1) {
      const port = this.#next;
      this.#next = port >= EPHEMERAL_LAST ? EPHEMERAL_FIRST : port + 1;
      if (this.#tryReserve(request, port, forbidden)) {
        return port;
      }
    }
    throw new SwarmError(
      'resource_exhausted',
      'no free port is left on this host; remove some published ports',
    );
  }

  /** Reserves the port on all addresses or on none. */
  #tryReserve(
    request: PortRequest,
    port: number,
    forbidden: readonly ReservedPort[] = this.#policy.list(),
  ): boolean {
    const key = `${request.protocol}/${String(port)}`;
    const list = this.#reservations.get(key) ?? [];
    if (request.hostAddresses.some((address) => list.some((held) => overlaps(held.hostAddress, address)))) {
      return false;
    }
    const isForbidden = this.purposeOf(key, request, forbidden) !== undefined;
    if (isForbidden && request.isRunning !== true) {
      return false;
    }
    const reserved: Reservation[] = [];
    const undo = (): void => {
      reserved.forEach((held) => {
        held.close?.();
      });
    };
    try {
      for (const hostAddress of request.hostAddresses) {
        const close = isForbidden ? undefined : hold(request, hostAddress, port);
        if (close === undefined && !isForbidden) {
          undo();
          this.#noteConflict(request, key);
          return false;
        }
        reserved.push({ owner: request.owner, hostAddress, request, port, close });
      }
    } catch (error) {
      undo();
      throw error;
    }
    this.#reservations.set(key, [...list, ...reserved]);
    return true;
  }

  #noteConflict({ isService, first }: PortRequest, key: string): void {
    if (isService === true && first !== 0) {
      this.#policy.noteConflict(key);
    }
  }
}

/** The message starts with Docker's, which clients match. */
function unavailableError(
  { hostAddresses, protocol, last: port }: PortRequest,
  purpose: PortPurpose | undefined,
): SwarmError {
  const cause =
    purpose === undefined ? '' : `: ${describeReservedPort(purpose, protocol, port)}; publish another port`;
  const params = { port: String(port) };
  // Docker may hold the port for a service that is moving to Skep.
  const inUse = { reason: 'start.port', params, ...(hasDockerBridge() ? { isHandover: true } : {}) };
  const details =
    purpose === undefined || purpose === 'process' ? inUse : { reason: 'start.reserved', params };
  return new SwarmError(
    'already_exists',
    `Bind for ${formatHost(hostAddresses[0] ?? '')}:${String(port)} failed: port is already allocated${cause}`,
    { details: { dockerStatus: 500, port, ...details } },
  );
}

/** A port that cannot be bound, for example because its address is gone, stays suspended and is reported. */
function tryResume({ request, hostAddress, port }: Reservation): (() => void) | undefined {
  try {
    return hold(request, hostAddress, port);
  } catch {
    return undefined;
  }
}

/** Whether two addresses cannot share a port: they are equal, or one is the wildcard of their family. */
function overlaps(a: string, b: string): boolean {
  const [first, second] = [parseIp(a), parseIp(b)];
  return (
    first?.family === second?.family &&
    (first?.value === second?.value || first?.value === 0n || second?.value === 0n)
  );
}

/** Binds a port on one address. Returns the function that releases it, or undefined if the port is in use. */
function hold(request: PortRequest, hostAddress: string, port: number): (() => void) | undefined {
  const { protocol, relayTo } = request;
  const isRelayed =
    protocol !== 'sctp' &&
    relayTo !== undefined &&
    (hostAddress.includes(':') || request.isIpv4Relayed === true);
  if (!isRelayed) {
    const fd = bindPort({ protocol, hostAddress, port });
    return fd === undefined
      ? undefined
      : () => {
          closeFd(fd);
        };
  }
  const fd = tryOpen({ protocol, hostAddress, port, mode: protocol === 'tcp' ? 'serve' : 'hold' });
  if (fd === undefined) {
    return undefined;
  }
  const target = (): RelayTarget | undefined => relayTo(port, hostAddress);
  const relay = protocol === 'tcp' ? new TcpRelay(fd, target) : new UdpRelay(fd, hostAddress, target);
  return () => {
    relay.close();
  };
}

interface Binding {
  readonly protocol: TransportProtocol;
  readonly hostAddress: string;
  readonly port: number;
}

/** Returns a bound socket, or undefined if the port is in use. */
function bindPort(binding: Binding): number | undefined {
  // A previous owner's connection in TIME_WAIT must not block the port.
  return (
    tryOpen({ ...binding, mode: 'hold' }) ??
    (binding.protocol === 'udp' ? undefined : tryOpen({ ...binding, mode: 'hold-shared' }))
  );
}

function tryOpen(binding: Binding & Pick<SocketRequest, 'mode'>): number | undefined {
  const { hostAddress, ...request } = binding;
  try {
    return openSocket({ ...request, address: requireIp(hostAddress) });
  } catch (error) {
    if (errnoOf(error) === ERRNO.EADDRNOTAVAIL) {
      throw new SwarmError(
        'invalid_argument',
        `port ${String(binding.port)}/${binding.protocol}: ${hostAddress} is not an address of this host`,
        { cause: error },
      );
    }
    if (errnoOf(error) === ERRNO.EADDRINUSE) {
      return undefined;
    }
    throw error;
  }
}

function errnoOf(error: unknown): unknown {
  return isSwarmError(error) ? error.details['errno'] : undefined;
}
