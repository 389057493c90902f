/** Chooses the ports for cluster traffic at init and join, so that Skep can share a host with a Docker Swarm. */
import { ERRNO } from '@skep/io/libc/errno';
import {
  SwarmError,
  formatHostPort,
  isSwarmError,
  parseHostPort,
  parseIp,
  requireIp,
  unwrap,
} from '@skep/kernel';
import { IMAGE_PORT_LABEL } from '@skep/model';
import { DEFAULT_DATA_PATH_PORT } from '@skep/model/defaults';
import { IMAGE_PORT_DEFAULT } from '@skep/wire';

import { deviceNames, dockerSwarmState, type DockerSwarmState } from '../../network/kernel/docker-engine.ts';
import { closeFd, openSocket } from '../../network/kernel/libc.ts';
import { DEFAULT_NAMING } from '../../network/state/naming.ts';
import { MANAGER_PORT, type AddressOptions, type NodeAddresses } from './address.ts';

type Protocol = 'tcp' | 'udp';

/** The first alternative to a default port is this much higher, so all hosts normally choose the same one. */
const FALLBACK_OFFSET = 10_000;
const FALLBACKS_MAX = 100;
/** Docker Swarm has the same defaults as Skep. */
const DOCKER_PORTS: readonly number[] = [MANAGER_PORT, DEFAULT_DATA_PATH_PORT, IMAGE_PORT_DEFAULT];

export interface PortHost {
  readonly dockerSwarm: DockerSwarmState;
  /** Tests one address, or all IPv4 addresses. */
  readonly isBound: (protocol: Protocol, port: number, address?: string) => boolean;
}

export interface PortSettings {
  readonly imagePort: number;
  /** Whether the user has set `listen-addr` and `image-port`. */
  readonly explicitPorts: { readonly manager: boolean; readonly image: boolean };
}

export interface NodePorts extends NodeAddresses {
  /** Set if the default image port was not available. */
  readonly imagePort?: number;
}

export function observePortHost(): PortHost {
  // Until its VXLAN devices from an earlier cluster are removed, Skep itself holds their port.
  const hasOwnTunnel = deviceNames().some((name) => name.startsWith(`${DEFAULT_NAMING.devicePrefix}x`));
  return {
    dockerSwarm: dockerSwarmState(),
    isBound: (protocol, port, address) =>
      !(protocol === 'udp' && hasOwnTunnel) && isBound(protocol, port, address),
  };
}

function isBound(protocol: Protocol, port: number, host = ''): boolean {
  const address = parseIp(host) ?? requireIp('0.0.0.0');
  try {
    closeFd(openSocket({ protocol, address, port, mode: protocol === 'tcp' ? 'hold-shared' : 'hold' }));
    return false;
  } catch (error) {
    return isSwarmError(error) && error.details['errno'] === ERRNO.EADDRINUSE;
  }
}

/**
 * Returns the addresses with the manager port and the image port of a new member. A worker gets a manager port too,
 * because it can be promoted.
 * @throws SwarmError `failed_precondition` if a port that the user has chosen is in use.
 */
export function withNodePorts(
  addresses: NodeAddresses,
  request: AddressOptions,
  { explicitPorts, imagePort: configured }: PortSettings,
  host: PortHost,
): NodePorts {
  const listen = unwrap(parseHostPort(addresses.listenAddr));
  const managerPort = hasExplicitManagerPort(request, explicitPorts.manager)
    ? requireFree(host, listen.host, listen.port ?? MANAGER_PORT, 'listen-addr')
    : firstFree(host, 'tcp', MANAGER_PORT);
  const imagePort = explicitPorts.image
    ? configured && requireFree(host, addresses.advertiseAddr, configured, 'image-port')
    : firstFree(host, 'tcp', configured);
  return {
    ...addresses,
    listenAddr: formatHostPort(listen.host, managerPort),
    ...(imagePort === configured ? {} : { imagePort }),
  };
}

/** Returns new addresses for a manager. It keeps its port unless the user has chosen one. */
export function withManagerPortOf(
  member: Pick<NodeAddresses, 'listenAddr'>,
  addresses: NodeAddresses,
  request: AddressOptions,
  { explicitPorts }: PortSettings,
): NodeAddresses {
  const { host } = unwrap(parseHostPort(addresses.listenAddr));
  return hasExplicitManagerPort(request, explicitPorts.manager)
    ? addresses
    : { ...addresses, listenAddr: formatHostPort(host, managerPortOf(member)) };
}

export function managerPortOf({ listenAddr }: Pick<NodeAddresses, 'listenAddr'>): number {
  const listen = parseHostPort(listenAddr);
  return (listen.ok ? listen.value.port : undefined) ?? MANAGER_PORT;
}

function hasExplicitManagerPort({ listenAddr = '' }: AddressOptions, isConfigured: boolean): boolean {
  return listenAddr === '' ? isConfigured : unwrap(parseHostPort(listenAddr)).port !== undefined;
}

/** Returns the image port of a member. The setting overrides a port that was chosen automatically. */
export function imagePortOf(member: Pick<NodePorts, 'imagePort'>, settings: PortSettings): number {
  return settings.explicitPorts.image ? settings.imagePort : (member.imagePort ?? settings.imagePort);
}

/** Returns the engine label that reports an automatically chosen image port to the managers. */
export function imagePortLabel(
  member: Pick<NodePorts, 'imagePort'>,
  settings: PortSettings,
): Record<string, string> {
  const port = imagePortOf(member, settings);
  return port === settings.imagePort ? {} : { [IMAGE_PORT_LABEL]: String(port) };
}

/** Returns the VXLAN port of a new cluster. @throws SwarmError `failed_precondition` if `requested` is in use. */
export function chooseDataPathPort(requested: number | undefined, host: PortHost): number {
  if (requested === undefined) {
    return firstFree(host, 'udp', DEFAULT_DATA_PATH_PORT);
  }
  const conflict = dataPathConflict(requested, host);
  if (conflict !== undefined) {
    throw portError(`--data-path-port: ${conflict}; choose another port, or omit the flag`);
  }
  return requested;
}

const PORT_REMEDIES = {
  join: 'create the cluster with another one: swarm init --data-path-port PORT',
  restore: 'restore the backup on another host',
} as const;

/** Checks the VXLAN port of an existing cluster. @throws SwarmError `failed_precondition` if it is in use. */
export function assertDataPathPortIsFree(
  port: number | undefined,
  host: PortHost,
  action: keyof typeof PORT_REMEDIES,
): void {
  const conflict = port === undefined ? undefined : dataPathConflict(port, host);
  if (conflict !== undefined) {
    throw portError(
      `cannot ${action}: the cluster sends overlay traffic (VXLAN) to one port on all nodes, and ${conflict}; ` +
        `free the port, or ${PORT_REMEDIES[action]}`,
    );
  }
}

/** Docker binds its VXLAN port only while the host has an overlay network. */
function dataPathConflict(port: number, host: PortHost): string | undefined {
  if (host.dockerSwarm === 'running' && port === DEFAULT_DATA_PATH_PORT) {
    return `port ${String(port)}/udp is used by Docker Swarm on this host`;
  }
  return host.isBound('udp', port) ? `port ${String(port)}/udp is in use on this host` : undefined;
}

function requireFree(host: PortHost, address: string, port: number, setting: string): number {
  if (host.isBound('tcp', port, address)) {
    throw portError(
      `${setting}: port ${String(port)}/tcp is in use on this host; choose another port, or omit ${setting} to get a free one`,
    );
  }
  return port;
}

function firstFree(host: PortHost, protocol: Protocol, preferred: number): number {
  const first = preferred + FALLBACK_OFFSET;
  const isReserved = (port: number): boolean => host.dockerSwarm !== 'absent' && DOCKER_PORTS.includes(port);
  const free = [preferred, ...Array.from({ length: FALLBACKS_MAX }, (_, index) => first + index)].find(
    (port) => !isReserved(port) && !host.isBound(protocol, port),
  );
  if (free === undefined) {
    throw portError(
      `${protocol} ports ${String(preferred)} and ${String(first)} to ${String(first + FALLBACKS_MAX - 1)} are in use on this host; free one of them`,
    );
  }
  return free;
}

function portError(message: string): SwarmError {
  return new SwarmError('failed_precondition', message);
}
