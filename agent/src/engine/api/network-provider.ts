/**
 * The interface between the container engine and the network subsystem.
 * The engine never configures links, addresses or packet filters. It requests a network namespace from a
 * `NetworkProvider` before a container starts, and releases it after the container exits. The engine handles the modes
 * `none`, `host` and `container:<id>` without a provider.
 */

export type TransportProtocol = 'tcp' | 'udp' | 'sctp';

/** A requested network connection (`docker run --network`, `docker network connect`). */
export interface NetworkAttachment {
  /** Name or id of the network, as the user or the manager wrote it. */
  readonly network: string;
  /** Additional DNS names of the container on this network. */
  readonly aliases?: readonly string[];
  /** A static IPv4 address without prefix length. By default the provider allocates one. */
  readonly ipv4Address?: string;
  readonly ipv6Address?: string;
  /** Link-local addresses (169.254.0.0/16, fe80::/10), without prefix length. */
  readonly linkLocalAddresses?: readonly string[];
  readonly macAddress?: string;
  /** The network with the highest priority provides the default route. */
  readonly gatewayPriority?: number;
  readonly driverOptions?: Readonly<Record<string, string>>;
  /** Links to other containers on this network, as `name:alias`. The engine writes them to `/etc/hosts`. */
  readonly links?: readonly string[];
}

export interface PortPublication {
  readonly containerPort: number;
  readonly protocol: TransportProtocol;
  /** The host address to listen on. Default: all addresses. */
  readonly hostAddress?: string;
  /** Start of the host port range. If absent or 0, the provider allocates a free port. */
  readonly hostPort?: number;
  /** End of the host port range (`-p 8000-8010:80`). Default: `hostPort`. */
  readonly hostPortEnd?: number;
}

/** Resolver settings from `--dns`, `--dns-search` and `--dns-option`. */
export interface DnsSettings {
  readonly nameservers?: readonly string[];
  readonly searches?: readonly string[];
  readonly options?: readonly string[];
}

/** The network settings of a container that is about to start. */
export interface NetworkRequest {
  /** 64 hexadecimal digits. */
  readonly containerId: string;
  /** Without a leading slash. */
  readonly containerName: string;
  /** Host name inside the container. */
  readonly hostname: string;
  /** `bridge` (Docker's default network), or the name or id of a network; never none, host or container:<id>. */
  readonly mode: string;
  /** One entry per network. Only `mode` if the user named no others, and empty after the last disconnect. */
  readonly attachments: readonly NetworkAttachment[];
  readonly publications: readonly PortPublication[];
  /** `-P`: publish every port in `exposedPorts` on a free port of the host. */
  readonly publishAllPorts: boolean;
  /** Ports the image or the user exposes, such as `80/tcp`. */
  readonly exposedPorts: readonly string[];
  readonly hasHealthcheck?: boolean;
  /** The namespace is for the `RUN` steps of a build. */
  readonly isBuild?: boolean;
  readonly dns: DnsSettings;
  readonly labels: Readonly<Record<string, string>>;
  /** Sysctls of the network namespace (`net.*`). The OCI runtime applies them. */
  readonly sysctls: Readonly<Record<string, string>>;
}

/** One line of `/etc/hosts`. */
export interface HostsEntry {
  readonly address: string;
  readonly names: readonly string[];
}

/** One interface inside the container, as `docker inspect` shows it. */
export interface AttachedInterface {
  readonly networkId: string;
  readonly networkName: string;
  /** Default: `bridge`. */
  readonly driver?: string;
  readonly endpointId: string;
  /** Name inside the container, such as `eth0`. */
  readonly interfaceName: string;
  readonly macAddress: string;
  /** With prefix length: `10.0.1.5/24`; absent when the network has no IPv4. */
  readonly ipv4Address?: string;
  readonly ipv6Address?: string;
  /** Without prefix length. */
  readonly gateway?: string;
  readonly ipv6Gateway?: string;
  readonly aliases: readonly string[];
  /** The container's names in the embedded DNS server on this network. */
  readonly dnsNames: readonly string[];
}

/** A published port with its allocated host port. */
export interface PublishedPort {
  readonly containerPort: number;
  readonly protocol: TransportProtocol;
  readonly hostAddress: string;
  readonly hostPort: number;
}

/** A network namespace that is ready for a container to start in. */
export interface PreparedNetwork {
  /** A path that can be given to setns(2), valid until `release`. */
  readonly netnsPath: string;
  /** Lines to add to `/etc/hosts` after those of localhost. They must include the container's hostname. */
  readonly hostsEntries: readonly HostsEntry[];
  /** The content of the container's `/etc/resolv.conf`. */
  readonly resolvConf: string;
  readonly interfaces: readonly AttachedInterface[];
  readonly ports: readonly PublishedPort[];
}

/** The network of a container that survived an engine restart. */
export interface LiveNetwork {
  readonly request: NetworkRequest;
  readonly prepared: PreparedNetwork;
  /** Process id of the container's first process in the engine's pid namespace. */
  readonly pid: number;
}

/**
 * Sets up and tears down container networking.
 * Calls for one container are serialized; calls for different containers run concurrently. Errors are `SwarmError`s
 * whose message names the network and the remedy.
 */
export interface NetworkProvider {
  /** The addresses and subnets of the cloud's metadata service, which builds cannot reach. */
  readonly metadataAddresses?: readonly string[];

  /**
   * Creates and configures the network namespace. On failure the provider rolls back, and the engine does not call
   * `release`. `namespacePath` is an existing, empty namespace to use, owned by a user namespace. `opened` is called as
   * soon as the namespace can be joined, so that the caller can continue while the interfaces are created.
   */
  prepare(
    request: NetworkRequest,
    namespacePath?: string,
    opened?: (path: string) => void,
  ): Promise<PreparedNetwork>;

  /** Removes everything that `prepare` created. Idempotent; must succeed for a container that was never prepared. */
  release(containerId: string): Promise<void>;

  /**
   * Adopts the networks of all running containers and removes those of all others. Called once at startup, before any
   * other method.
   */
  adopt(live: readonly LiveNetwork[]): Promise<void>;

  /** Connects a running container to a network and returns the updated state. */
  connect(containerId: string, attachment: NetworkAttachment): Promise<PreparedNetwork>;

  /** Disconnects a running container from a network and returns the updated state. */
  disconnect(containerId: string, network: string): Promise<PreparedNetwork>;

  /**
   * Returns the canonical reference for a network name, ID or ID prefix, or undefined if no network matches. Without
   * this method, references are stored as given.
   */
  referenceOf?(reference: string): string | undefined;

  /**
   * Notifies the provider that the container's process started or exited (`pid` 0) while its namespace remains. Needed
   * by providers that publish DNS names only for running containers.
   */
  running?(containerId: string, isRunning: boolean, pid: number): void;
}
