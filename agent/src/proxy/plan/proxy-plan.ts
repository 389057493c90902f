import { domainClaimsOf, routeIdOf } from '@skep/model';
import type { WireCertificate } from '@skep/wire';

import { AccessLists } from './access-lists.ts';
import { backendModeOf } from './backend-sections.ts';
import {
  extendSlots,
  hasFewSpares,
  newSlots,
  trialIdOf,
  type BackendSlots,
  type SlotRequest,
} from './backend-slots.ts';
import { headerReserveOf, type HeaderReserve } from './buffers.ts';
import { certificateEntries, digestOf } from './certificate-list.ts';
import { renderFrontends } from './haproxy-config.ts';
import { healthEntries } from './health-check.ts';
import { callerEntries, withPermittedAuth } from './project-access.ts';
import type { Listeners, ProxyAssignment } from './proxy-input.ts';
import { renderRouteMap, type ServedClaim } from './route-map.ts';
import { ServerFinder, type Backend, type Servers } from './servers.ts';

/** The desired state of HAProxy, as JSON data. It has no private keys. */
export interface ProxyPlan {
  /**
   * A change of this text needs a reload, which takes 2 ms of CPU time per certificate. It must therefore not depend on
   * the routes: an option is data in the map, which rules read that are always present.
   */
  readonly frontends: string;
  readonly slots: BackendSlots;
  /**
   * How HTTPS connections reach the frontend for TLS passthrough, if they do. Only a reload can bind it to the port.
   * Until then, swarmd steers them to its standby listener.
   */
  readonly passthrough?: 'bound' | 'steered' | undefined;
  readonly reserve: HeaderReserve;
  /** By backend. */
  readonly servers: Record<string, Servers>;
  /** The lines of the routes. They name access lists by digest, so they change whenever a list does. */
  readonly map: readonly string[];
  /** The digest of each host's certificate. */
  readonly certificates: Record<string, string>;
}

export interface PlannedProxy {
  readonly plan: ProxyPlan;
  readonly lists: AccessLists;
  /** Whether the running process cannot reach the plan through its runtime API. A reload needs a new plan. */
  readonly needsReload: boolean;
  /** The addresses of tasks whose node is not ready. Their connections would never end. */
  readonly lostAddresses: ReadonlySet<string>;
  readonly backends: readonly Backend[];
  /** Each host's certificate, by its filter; see `certificateEntries`. */
  readonly bundles: Map<string, WireCertificate>;
}

/** Plans the proxy. Routes keep the backends that they have in `running`, unless it has too few spare ones. */
export function planProxy(
  assignment: ProxyAssignment,
  listeners: Listeners,
  running?: ProxyPlan,
): PlannedProxy {
  const { settings, owners, projects = [] } = assignment;
  const claims = withPermittedAuth(
    domainClaimsOf(owners).filter(({ shadowedBy }) => shadowedBy === undefined),
  );
  const routes = new Map(claims.flatMap(backendsOf));
  const requests = [...routes].map(([routeId, { route }]): SlotRequest => ({
    routeId,
    mode: backendModeOf(route),
    port: route.port,
  }));
  const extended = running && extendSlots(running.slots, requests);
  const slots = extended ?? newSlots(requests);
  const served = listeners.https === undefined ? [] : certificateEntries(claims, assignment);
  const hasPassthrough = listeners.https !== undefined && requests.some(({ mode }) => mode === 'tcp');
  const bindsPassthrough = running === undefined ? hasPassthrough : running.passthrough === 'bound';
  const reserve = headerReserveOf(
    [...routes.values()].map(({ route }) => route),
    running?.reserve,
  );
  const frontends = renderFrontends({
    settings,
    listeners,
    capacity: slots.capacity,
    bindsPassthrough,
    reserve,
    hasProjects: projects.length > 0,
  });
  const lists = new AccessLists(assignment.users);
  const finder = new ServerFinder(assignment);
  const backends = [...routes].map(([id, route]) => ({ name: slots.byRoute[id]?.backend ?? '', route }));
  const tasks = Map.groupBy(assignment.endpoints, ({ serviceId }) => serviceId);
  const servers = finder.serversByBackend(backends, tasks);
  return {
    lists,
    needsReload: extended === undefined || frontends !== running?.frontends,
    plan: {
      frontends,
      slots,
      reserve,
      passthrough: bindsPassthrough ? 'bound' : hasPassthrough ? 'steered' : undefined,
      servers,
      map: [
        ...renderRouteMap(claims, { slots, servers }, settings, lists),
        ...callerEntries(claims, slots.byRoute, projects),
        ...healthEntries(settings),
      ],
      certificates: Object.fromEntries(served.map(([host, each]) => [host, digestOf(each)])),
    },
    lostAddresses: finder.lostAddressesOf(assignment.endpoints),
    backends,
    bundles: new Map(served),
  };
}

function backendsOf(claim: ServedClaim): [id: string, ServedClaim & { readonly role?: 'trial' }][] {
  const id = routeIdOf(claim.owner.id, claim.route.name);
  return claim.owner.trial === undefined
    ? [[id, claim]]
    : [
        [id, claim],
        [trialIdOf(id), { ...claim, role: 'trial' }],
      ];
}

/** Whether a plan is live, but should get a reload soon. */
export function wantsReload({ slots, passthrough, reserve }: ProxyPlan): boolean {
  return passthrough === 'steered' || reserve === 'growing' || hasFewSpares(slots);
}
