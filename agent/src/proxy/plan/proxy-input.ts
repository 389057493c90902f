import type {
  ManagerAddress,
  WireCertificate,
  WireEndpoint,
  WirePeer,
  WireProxy,
  WireRoutes,
  WireUsers,
} from '@skep/wire';

/** The part of the cluster's state from which a node configures its proxy. */
export interface ProxyAssignment {
  readonly settings: WireProxy;
  readonly owners: readonly WireRoutes[];
  /** By the `usersId` of the routes. */
  readonly users: ReadonlyMap<string, WireUsers>;
  readonly certificates: readonly WireCertificate[];
  /** The time for which the certificates are chosen. Without it, their expiry is ignored. */
  readonly nowMs?: number;
  /** The tasks on the ingress network. */
  readonly endpoints: readonly WireEndpoint[];
  readonly peers: readonly WirePeer[];
  readonly managers: readonly ManagerAddress[];
  /** See `WireIsolation.projects`. */
  readonly projects?: readonly string[] | undefined;
  readonly self: {
    readonly nodeId: string;
    readonly dataPathAddr: string;
    /** The addresses of this node that none of its interfaces has. */
    readonly natAddresses?: readonly string[];
  };
  /** The TCP ports that services publish on this node. */
  readonly publishedPorts: ReadonlySet<number>;
}

/** All tasks on the ingress network of some services, by service ID. */
export type ServiceTasks = ReadonlyMap<string, readonly WireEndpoint[]>;

/** The objects of an assignment that have changed, by ID. A removed object is undefined. */
export interface ProxyChange {
  /** Includes each service whose routes have changed, or whose tasks are on a changed peer. */
  readonly tasks: Map<string, readonly WireEndpoint[]>;
  readonly routes: Map<string, WireRoutes | undefined>;
  readonly certificates: Map<string, WireCertificate | undefined>;
  /** All peers, if one has changed. */
  peers?: readonly WirePeer[] | undefined;
}

export const noChange = (): ProxyChange => ({ tasks: new Map(), routes: new Map(), certificates: new Map() });

export const isEmptyChange = ({ tasks, routes, certificates, peers }: ProxyChange): boolean =>
  tasks.size + routes.size + certificates.size === 0 && peers === undefined;

export function addChange(target: ProxyChange, { tasks, routes, certificates, peers }: ProxyChange): void {
  tasks.forEach((value, id) => target.tasks.set(id, value));
  routes.forEach((value, id) => target.routes.set(id, value));
  certificates.forEach((value, id) => target.certificates.set(id, value));
  target.peers = peers ?? target.peers;
}

/** A port that the proxy can listen on. */
export interface Listener {
  readonly port: number;
  readonly hasIpv6: boolean;
}

/** A port is absent while something else uses it. */
export interface Listeners {
  readonly http?: Listener | undefined;
  readonly https?: Listener | undefined;
  /** A loopback port of the frontend for TLS passthrough; see `ProxyPlan.passthrough`. */
  readonly standby?: Listener | undefined;
}

export type AssignedRoute = WireRoutes['routes'][number];
