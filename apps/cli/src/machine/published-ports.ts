import type { PublishedPort } from './record.ts';

/** The relevant fields of a service in the engine API. */
export interface EngineService {
  readonly Endpoint?: { readonly Ports?: readonly ServicePort[] | null };
}

interface ServicePort {
  readonly Protocol?: string;
  readonly PublishedPort?: number;
  readonly PublishMode?: string;
}

/** The relevant fields of a running container in the engine API. */
export interface EngineContainer {
  readonly Ports?:
    | readonly { readonly IP?: string; readonly PublicPort?: number; readonly Type?: string }[]
    | null;
}

/** The relevant fields of the ingress proxy in the REST API. */
export interface IngressProxy {
  readonly settings: { readonly httpPort: number; readonly httpsPort: number };
  readonly nodes: readonly { readonly state: string }[];
}

/** A proxy in the state `failed` can still serve its earlier routes. */
function proxyPorts({ settings, nodes }: IngressProxy): readonly number[] {
  const hasDomains = nodes.some(({ state }) => state !== 'idle' && state !== 'excluded');
  return hasDomains ? [settings.httpPort, settings.httpsPort] : [];
}

/** Returns the ports to forward, sorted and deduplicated. A wildcard binding wins over a loopback binding. */
export function publishedPorts(
  services: readonly EngineService[],
  containers: readonly EngineContainer[],
  proxy?: IngressProxy,
): PublishedPort[] {
  const found = [
    ...(proxy ? proxyPorts(proxy) : []).map((port) => ({ port, protocol: 'tcp', isLocal: false })),
    ...services.flatMap(({ Endpoint }) =>
      (Endpoint?.Ports ?? [])
        // Host-mode ports are listed with their containers.
        .filter(({ PublishMode }) => PublishMode !== 'host')
        .map(({ PublishedPort: port, Protocol }) => ({ port, protocol: Protocol, isLocal: false })),
    ),
    ...containers.flatMap(({ Ports }) =>
      (Ports ?? []).map(({ IP, PublicPort, Type }) => ({
        port: PublicPort,
        protocol: Type,
        isLocal: IP !== undefined && /^(127\.|::1$)/.test(IP),
      })),
    ),
  ];
  const ports = new Map<string, PublishedPort>();
  for (const { port = 0, protocol, isLocal } of found) {
    if (port > 0 && (protocol === 'tcp' || protocol === 'udp')) {
      const key = keyOf({ port, protocol });
      ports.set(key, { protocol, port, isLocal: isLocal && (ports.get(key)?.isLocal ?? true) });
    }
  }
  return [...ports.values()].toSorted((a, b) => a.port - b.port || a.protocol.localeCompare(b.protocol));
}

export function keyOf({ port, protocol }: Pick<PublishedPort, 'port' | 'protocol'>): string {
  return `${String(port)}/${protocol}`;
}

/** Returns the forwards to add and remove to reach `desired`. Ports that failed are retried. */
export function planForwards(
  current: readonly PublishedPort[],
  desired: readonly PublishedPort[],
): { readonly add: readonly PublishedPort[]; readonly remove: readonly PublishedPort[] } {
  const isIn = (ports: readonly PublishedPort[], port: PublishedPort): boolean =>
    ports.some((one) => keyOf(one) === keyOf(port) && one.isLocal === port.isLocal);
  const open = current.filter(({ problem }) => problem === undefined);
  return {
    add: desired.filter((port) => !isIn(open, port)),
    remove: open.filter((port) => !isIn(desired, port)),
  };
}

function privilegeRemedy(port: number, os: NodeJS.Platform): string {
  switch (os) {
    case 'linux':
      return `, or allow it with sysctl net.ipv4.ip_unprivileged_port_start=${String(port)}`;
    case 'darwin':
      return ', or create the machine with --listen 0.0.0.0, which requires no privileges on macOS';
    default:
      return '';
  }
}

/** Explains why a host port cannot be bound, with a remedy. */
export function portProblem(port: number, code: string | undefined, os: NodeJS.Platform): string {
  switch (code) {
    case 'EADDRINUSE':
      return `port ${String(port)} is already in use on this computer; stop the program that uses it, or publish another port`;
    case 'EACCES':
      return `port ${String(port)} requires administrator privileges on this computer; publish port 1024 or higher${privilegeRemedy(port, os)}`;
    case 'EADDRNOTAVAIL':
      return `port ${String(port)} cannot be opened: the --listen address of the machine is not assigned to this computer`;
    default:
      return `port ${String(port)} cannot be opened on this computer${code === undefined ? '' : ` (${code})`}`;
  }
}
