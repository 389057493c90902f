import { mask, type DockerGrant } from '@skep/contract';
import { SwarmError, defined, isDeepEqual } from '@skep/kernel';

import type { ContainerSummary } from '../../engine/api/container-api.ts';
import type { EngineEvent } from '../../engine/api/engine-api.ts';
import type { DockerApiContext, RemoteClient } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import type { Route } from '../http/router.ts';
import { unservedRoutes } from '../support/enforce.ts';
import type { ManagerGate, Peer } from './manager-gate.ts';
import { ROUTE_ACCESS, type RouteAccess } from './route-access.ts';

/** Query parameters that name the object of a request. Others, such as build arguments, may contain secrets. */
const AUDITED_PARAMETERS = ['name', 'names', 'fromImage', 'tag', 't', 'container', 'path'];
const REQUEST_LENGTH_MAX = 500;
/** A new connection with an invalid certificate stays open long enough to receive the error message. */
const FAILED_CHECKS_MAX = 5;

/** These routes only return an error. */
const UNSERVED: ReadonlySet<string> = new Set(
  unservedRoutes().map(({ method, path }) => `${method} ${path}`),
);

/** Enforces the permissions of a client certificate on one connection. */
export class RemoteConnection implements RemoteClient {
  readonly #gate: Pick<ManagerGate, 'authorize' | 'swarmOf'>;
  readonly #peer: Peer;
  /** The grant of the latest request, under which its stream may still run. */
  #grant: DockerGrant | undefined;
  #failedChecks = 0;

  constructor(gate: Pick<ManagerGate, 'authorize' | 'swarmOf'>, peer: Peer) {
    this.#gate = gate;
    this.#peer = peer;
  }

  /** Returns whether the connection may stay open. `current` is undefined if the certificate is not valid. */
  recheck(current: DockerGrant | undefined): boolean {
    if (this.#grant !== undefined) {
      return isDeepEqual(this.#grant, current);
    }
    this.#failedChecks = current === undefined ? this.#failedChecks + 1 : 0;
    return this.#failedChecks <= FAILED_CHECKS_MAX;
  }

  /** Returns the routes of this connection. The manager authorizes each request before it runs. */
  restrict(context: DockerApiContext, routesOf: (context: DockerApiContext) => Route[]): Route[] {
    const routes = routesOf({ ...context, swarm: this.#gate.swarmOf(this.#peer), remote: this });
    return routes.map((route) => ({
      ...route,
      handle: async (exchange) => {
        await this.#authorize(accessOf(`${route.method} ${route.path}`), describe(exchange));
        // A handler would wait forever for a signal that has already aborted.
        exchange.signal.throwIfAborted();
        await route.handle(exchange);
      },
    }));
  }

  requireAdmin(request: string): Promise<void> {
    return this.#authorize({ access: 'admin', audit: 'all' }, request);
  }

  maskContainer(summary: ContainerSummary): ContainerSummary {
    return this.#grant?.isMasked === false ? summary : mask(summary);
  }

  maskEvent(event: EngineEvent): EngineEvent {
    // The action of an exec event ends with the command line.
    const hidesCommand =
      event.action.startsWith('exec_') && this.#grant?.permissions.includes('container.exec') !== true;
    const action = hidesCommand ? event.action.replace(/:.*/s, '') : event.action;
    if (this.#grant?.isMasked === false) {
      return { ...event, action };
    }
    // The attributes of a container event include its labels.
    const attributes = mask({ labels: event.attributes }).labels;
    return defined({ ...mask({ ...event, attributes }), action });
  }

  async #authorize(access: RouteAccess, request: string): Promise<void> {
    this.#grant = await this.#gate.authorize(this.#peer, {
      ...access,
      request: request.slice(0, REQUEST_LENGTH_MAX),
    });
  }
}

function accessOf(endpoint: string): RouteAccess {
  const access = ROUTE_ACCESS.get(endpoint);
  if (access === undefined && !UNSERVED.has(endpoint)) {
    throw new SwarmError('permission_denied', `${endpoint} is available only on the local socket`);
  }
  return access ?? { access: 'signed-in', audit: 'none' };
}

function describe({ request, path, query }: Exchange): string {
  const named = [...query].filter(([key, value]) => AUDITED_PARAMETERS.includes(key) && value !== '');
  const search = new URLSearchParams(named).toString().replaceAll('%2F', '/').replaceAll('%3A', ':');
  return `${request.method ?? ''} ${path}${search === '' ? '' : `?${search}`}`;
}
