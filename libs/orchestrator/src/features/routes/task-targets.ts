import type { PortConfig, Route, Service, ServiceSpec, Task } from '@skep/model';
import { exposedPortOf, resolveImplicitPort } from '@skep/model/port-readiness';
import { hasImplicitPort, routesOf, standardPortOf } from '@skep/model/route-labels';

import { isTaskCurrent } from '../../core/tasks/spec-change.ts';
import { counterpartOf, isSameMode, labelNameOf } from './served-routes.ts';

/** The settings that determine where a task listens. */
export type TrafficSpec = Pick<ServiceSpec, 'labels' | 'endpoint'>;

/** Where a route or a published port leads in one task. */
export interface TaskTarget {
  readonly port: number;
  readonly protocol?: Route['protocol'];
  readonly proxyProtocol?: boolean;
  /** The task is not expected to accept connections there. */
  readonly isFallback: boolean;
}

/** Returns the settings of a task's revision. The task's own copy comes last, because it misses changes in place. */
export function trafficSpecOf(service: Service, task: Task): TrafficSpec {
  const { spec, lastGood, previousSpec, previousSpecVersion } = service;
  if (isTaskCurrent(service, task)) {
    return spec;
  }
  if (lastGood !== undefined && task.specVersion <= lastGood.specVersion) {
    return lastGood.spec;
  }
  return previousSpec !== undefined && task.specVersion === previousSpecVersion
    ? previousSpec
    : { labels: task.labels, endpoint: { ports: task.endpointPorts } };
}

/** Returns the route that would get the requests of `route`, because it has the longest prefix of its path. */
function enclosingRoute({ domains: [domain] }: Route, routes: readonly Route[]): Route | undefined {
  return routes
    .flatMap((route) => route.domains.map((each) => ({ ...each, route })))
    .filter(({ host, path }) => host === domain?.host && domain.path.startsWith(`${path}/`))
    .sort((a, b) => b.path.length - a.path.length)[0]?.route;
}

/** Returns the target of a served route in a task whose revision is `spec`. */
export function routeTargetOf(
  route: Route,
  spec: TrafficSpec,
  { status: { ports } }: Pick<Task, 'status'>,
): TaskTarget {
  const routes = routesOf(spec).filter((each) => isSameMode(each, route));
  const own =
    counterpartOf(route, routes) ??
    enclosingRoute(route, routes) ??
    routes.find(({ name }) => name === labelNameOf(route));
  const { port: named, protocol, proxyProtocol } = own ?? route;
  const port =
    own !== undefined && ports !== undefined && hasImplicitPort(spec, own)
      ? resolveImplicitPort(standardPortOf(protocol), exposedPortOf(spec), ports)
      : named;
  return {
    port,
    protocol,
    ...(proxyProtocol === true && { proxyProtocol }),
    isFallback: own === undefined || ports?.listening.includes(port) === false,
  };
}

/** Returns the target of a published port in a task whose revision is `spec`. */
export function portTargetOf(
  published: PortConfig,
  spec: TrafficSpec,
  { status }: Pick<Task, 'status'>,
): TaskTarget {
  const ports = (spec.endpoint?.ports ?? []).filter(({ protocol }) => protocol === published.protocol);
  const own =
    ports.find(({ publishedPort = 0 }) => publishedPort > 0 && publishedPort === published.publishedPort) ??
    ports.find(({ targetPort }) => targetPort === published.targetPort);
  const port = (own ?? published).targetPort;
  const isListening = published.protocol === 'tcp' ? status.ports?.listening.includes(port) : undefined;
  return { port, isFallback: !(isListening ?? own !== undefined) };
}
