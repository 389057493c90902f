import { hash } from 'node:crypto';

import { formatHostPort, isLoopbackHost, parseIp } from '@skep/kernel';
import { CONSOLE_ROUTE_ID, type Route } from '@skep/model';
import { targetKeyOf, type WireEndpoint, type WireRoutes } from '@skep/wire';

import { acceptingEndpoints } from '../../network/state/endpoint-targets.ts';
import type { ProxyAssignment, ServiceTasks } from './proxy-input.ts';

/** HAProxy's server definitions, by server name. */
export type Servers = Readonly<Record<string, string>>;

/** The route that a backend serves. With a role, it serves the revision on trial. */
interface BackendRoute {
  readonly owner: WireRoutes;
  readonly route: Route;
  readonly role?: 'trial';
}

export interface Backend {
  readonly name: string;
  readonly route: BackendRoute;
}

/** The cluster CA's certificate, relative to the proxy's directory. */
export const CA_FILE = 'cluster-ca.pem';

/** Servers that are added at run time keep no idle connections unless they ask for it. */
const POOLED = 'pool-max-conn -1 pool-purge-delay 5s';
/**
 * An HTTP/1.1 server closes an idle connection without notice, often after 2 or 5 seconds, and a request in that moment
 * fails. A retry can get another such connection. So the proxy closes first: half of the unused ones per interval.
 */
const BRIEFLY_POOLED = 'pool-max-conn -1 pool-purge-delay 200ms';

/**
 * Requests to a manager have no useful timeout, and the leader that would report a lost one may be that manager. So each
 * proxy runs health checks, and closes connections to a failed manager. With an explicit `port`, the check uses no TLS, so a
 * manager that is only busy passes it. A server that is added at run time cannot have `no-check-ssl`.
 */
const MANAGER_CHECK = 'check inter 1s fastinter 100ms fall 3 rise 1 on-marked-down shutdown-sessions';

const PROTOCOL_OPTIONS: Readonly<Record<Route['protocol'], string>> = {
  http: BRIEFLY_POOLED,
  h2c: `${POOLED} proto h2`,
  // A task's address is in no certificate. It comes from the leader, so there is no name to verify.
  https: `${BRIEFLY_POOLED} ssl verify none sni var(txn.host) alpn h2,http/1.1`,
  passthrough: '',
};

/** Derives the servers of routes from the tasks of their service. */
export class ServerFinder {
  readonly #self: ProxyAssignment['self'];
  readonly #managers: ProxyAssignment['managers'];
  readonly #readyNodeIds: ReadonlySet<string>;

  constructor({ peers, self, managers }: ProxyAssignment) {
    this.#self = self;
    this.#managers = managers;
    this.#readyNodeIds = new Set([
      self.nodeId,
      ...peers.filter(({ isReady }) => isReady).map(({ nodeId }) => nodeId),
    ]);
  }

  /** Returns the addresses of the tasks whose node is not ready. */
  lostAddressesOf(endpoints: readonly WireEndpoint[]): Set<string> {
    return new Set(
      endpoints.filter(({ nodeId }) => !this.#readyNodeIds.has(nodeId)).map(({ address }) => address),
    );
  }

  serversByBackend(backends: readonly Backend[], tasks: ServiceTasks): Record<string, Servers> {
    return Object.fromEntries(
      backends.map(({ name, route }) => [name, this.serversOf(route, tasks.get(route.owner.id) ?? [])]),
    );
  }

  /** Returns the servers of a backend. `endpoints` are those of the route's service. */
  serversOf({ owner, route, role }: BackendRoute, endpoints: readonly WireEndpoint[]): Servers {
    if (owner.id === CONSOLE_ROUTE_ID) {
      return Object.fromEntries(
        this.#reachable(this.#managers).flatMap((manager) => managerServer(manager, this.#self)),
      );
    }
    // A held request waits until a task listens.
    const serving = endpoints.filter(
      (endpoint) =>
        parseIp(endpoint.address)?.family === 4 &&
        (role === undefined
          ? endpoint.isServing && (owner.holdTimeoutMs === undefined || endpoint.isAwaitingPort !== true)
          : endpoint.role === role),
    );
    return Object.fromEntries(
      acceptingEndpoints(this.#reachable(serving), route).map((endpoint) =>
        taskServer(endpoint, route, this.#self),
      ),
    );
  }

  /** As in the routing mesh, nodes that are not ready count only if there is no other. */
  #reachable<T extends { readonly nodeId: string }>(all: readonly T[]): readonly T[] {
    const onReadyNodes = all.filter(({ nodeId }) => this.#readyNodeIds.has(nodeId));
    return onReadyNodes.length > 0 ? onReadyNodes : all;
  }
}

type Server = readonly [name: string, definition: string];

/** The name is the same on all nodes, because it is the value of the cookie for sticky sessions. */
function serverName(...identity: readonly string[]): string {
  return `s${hash('sha256', identity.join(' ')).slice(0, 12)}`;
}

/**
 * Connects from the node's own address. Behind NAT, the source is the network's gateway, which the host's rules
 * translate for a remote task.
 */
function taskServer(
  { taskId, address, targets }: WireEndpoint,
  route: Route,
  { dataPathAddr, natAddresses = [] }: ProxyAssignment['self'],
): Server {
  const { port, protocol = route.protocol, proxyProtocol } = targets?.[targetKeyOf(route)] ?? route;
  const target = `${address}:${String(port)}`;
  const hasSource =
    parseIp(dataPathAddr)?.family === 4 &&
    !isLoopbackHost(dataPathAddr) &&
    !natAddresses.includes(dataPathAddr);
  const header = proxyProtocol === true ? ['send-proxy-v2'] : [];
  const parts = [target, hasSource ? `source ${dataPathAddr}` : '', PROTOCOL_OPTIONS[protocol], ...header];
  return [serverName(taskId, target, protocol, ...header), parts.filter((part) => part !== '').join(' ')];
}

/** Only managers have server certificates from the cluster CA. An API without TLS is used only on its own host. */
function managerServer(
  { nodeId, apiUrl = '' }: ProxyAssignment['managers'][number],
  { nodeId: selfId, natAddresses = [] }: ProxyAssignment['self'],
): Server[] {
  const url = URL.parse(apiUrl);
  const host = url?.hostname.replace(/^\[|\]$/g, '') ?? '';
  const isSecure = url?.protocol === 'https:';
  if (
    url === null ||
    parseIp(host) === undefined ||
    (nodeId !== selfId && (!isSecure || isLoopbackHost(host)))
  ) {
    return [];
  }
  const port = Number(url.port || (isSecure ? 443 : 80));
  const target = formatHostPort(nodeId === selfId && natAddresses.includes(host) ? '127.0.0.1' : host, port);
  const tls = isSecure ? ` ssl verify required ca-file ${CA_FILE}` : '';
  return [[serverName(nodeId, apiUrl), `${target} ${POOLED} ${MANAGER_CHECK} port ${String(port)}${tls}`]];
}
