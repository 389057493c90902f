import { mask, type DockerGrant } from '@skep/contract';
import { SwarmError, defined, isDeepEqual } from '@skep/kernel';
import { DEFAULT_PROJECT, projectOfName } from '@skep/model';

import type { ContainerSummary } from '../../engine/api/container-api.ts';
import type { EngineEvent } from '../../engine/api/engine-api.ts';
import type { VolumeDetails } from '../../engine/api/volume-api.ts';
import type { DockerApiContext, RemoteClient } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import type { Route } from '../http/router.ts';
import { unservedRoutes } from '../support/enforce.ts';
import type { ManagerGate, Peer } from './manager-gate.ts';
import { ProjectFilter } from './project-filter.ts';
import { ProjectHost } from './project-host.ts';
import { inProject } from './project-swarm.ts';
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

/** The filter of a grant that has changed in the middle of a request. */
const SEES_NOTHING = new ProjectFilter({ selected: DEFAULT_PROJECT, hasRole: false, all: [] });

/** A new project does not change what a client may do. */
function withoutProjectList(grant: DockerGrant | undefined): unknown {
  return grant && { ...grant, projects: grant.projects && { ...grant.projects, all: [] } };
}

/** Enforces the permissions of a client certificate on one connection. */
export class RemoteConnection implements RemoteClient {
  readonly #gate: Pick<ManagerGate, 'authorize' | 'swarmOf'>;
  readonly #peer: Peer;
  /** The grant of the latest request, under which its stream may still run. */
  #grant: DockerGrant | undefined;
  #host: ProjectHost | undefined;
  #failedChecks = 0;

  constructor(gate: Pick<ManagerGate, 'authorize' | 'swarmOf'>, peer: Peer) {
    this.#gate = gate;
    this.#peer = peer;
  }

  /** Returns whether the connection may stay open. `current` is undefined if the certificate is not valid. */
  recheck(current: DockerGrant | undefined): boolean {
    if (this.#grant !== undefined) {
      const isSame = isDeepEqual(withoutProjectList(this.#grant), withoutProjectList(current));
      this.#grant = isSame ? current : this.#grant;
      return isSame;
    }
    this.#failedChecks = current === undefined ? this.#failedChecks + 1 : 0;
    return this.#failedChecks <= FAILED_CHECKS_MAX;
  }

  /** Returns the routes of this connection. The manager authorizes each request before it runs. */
  restrict(context: DockerApiContext, routesOf: (context: DockerApiContext) => Route[]): Route[] {
    const swarm = inProject(this.#gate.swarmOf(this.#peer), () => this.#filter());
    const ofClient = { ...context, swarm, remote: this };
    const host = new ProjectHost(ofClient, () => this.#filter() ?? SEES_NOTHING);
    this.#host = host;
    let filtered: readonly Route[] | undefined;
    return routesOf(ofClient).map((route, index) => ({
      ...route,
      handle: async (exchange) => {
        await this.#authorize(accessOf(`${route.method} ${route.path}`), describeRequest(exchange));
        const isFiltered = this.#filter() !== undefined;
        if (isFiltered) {
          filtered ??= routesOf(host.context());
          exchange.params = await host.resolveParams(route.path, exchange.params);
        }
        // A handler would wait forever for a signal that has already aborted.
        exchange.signal.throwIfAborted();
        await (isFiltered ? filtered?.[index] : route)?.handle(exchange);
      },
    }));
  }

  requireAdmin(request: string): Promise<void> {
    return this.#authorize({ access: 'admin', audit: 'all' }, request);
  }

  maskContainer(summary: ContainerSummary): ContainerSummary {
    return this.#grant?.isMasked === false ? summary : mask(summary);
  }

  shortVolume(volume: VolumeDetails): VolumeDetails {
    const filter = this.#filter();
    return filter === undefined
      ? volume
      : { ...volume, name: filter.shorten(volume.name), labels: filter.shortenLabels(volume.labels) };
  }

  async visibleEvent(event: EngineEvent): Promise<EngineEvent | undefined> {
    if (this.#mayBeOfNewProject(event)) {
      const request = { access: 'signed-in', audit: 'none', request: '' } as const;
      if (!this.recheck(await this.#gate.authorize(this.#peer, request))) {
        throw new SwarmError('permission_denied', 'the access of the certificate has changed');
      }
    }
    const visible = this.#filter() === undefined ? event : await this.#host?.visibleEvent(event);
    return visible && this.#maskEvent(visible);
  }

  /** Until the next check, the objects of a new project would look like those of the default project. */
  #mayBeOfNewProject({ actorId, attributes: { name = '' } }: EngineEvent): boolean {
    const { role, projects } = this.#grant ?? {};
    const isUnknown = (project: string): boolean => projects?.all.includes(project) !== true;
    return (
      role !== 'admin' && [name, actorId].some((each) => projectOfName(each, isUnknown) !== DEFAULT_PROJECT)
    );
  }

  /** Returns undefined if the client sees all objects of the host. */
  #filter(): ProjectFilter | undefined {
    const projects = this.#grant?.projects;
    return projects && new ProjectFilter(projects);
  }

  #maskEvent(event: EngineEvent): EngineEvent {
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

/** Describes a request for the audit log, without parameters that may be secret. */
export function describeRequest({ request, path, query }: Exchange): string {
  const named = [...query].filter(([key, value]) => AUDITED_PARAMETERS.includes(key) && value !== '');
  const search = new URLSearchParams(named).toString().replaceAll('%2F', '/').replaceAll('%3A', ':');
  return `${request.method ?? ''} ${path}${search === '' ? '' : `?${search}`}`;
}
