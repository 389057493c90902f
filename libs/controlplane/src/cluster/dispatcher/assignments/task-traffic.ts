import { defined, isDeepEqual } from '@skep/kernel';
import { isLostTask, isRollbackRollout, type Cluster, type Service, type Task } from '@skep/model';
import { PORT_READINESS_LABEL, exposedPortOf, isAwaitingPort } from '@skep/model/port-readiness';
import { passesReadiness } from '@skep/model/readiness-check';
import { hasImplicitPort, routesOf, standardPortOf } from '@skep/model/route-labels';
import { sleepAfterMsOf } from '@skep/model/sleep';
import { taskRoleOf } from '@skep/model/staged-update';
import { updateStrategyOf } from '@skep/model/update-strategy';
import { portTargetOf, routeTargetOf, servedRoutesOf, tcpPortsOf, trafficSpecOf } from '@skep/orchestrator';
import type { ReadTx, StoreEvent } from '@skep/store';
import { targetKeyOf, type PortCheck, type WireEndpoint, type WireTarget } from '@skep/wire';

import { EVERYWHERE, ROUTED, ingressPortsOf, isLive, reachOf } from './wire-objects.ts';

/** Whether a task belongs to a release that has not proved itself. A rollback restores one that has. */
function isOnTrial({ lastGood, updateStatus }: Service, { specVersion }: Task): boolean {
  return lastGood !== undefined && specVersion > lastGood.specVersion && !isRollbackRollout({ updateStatus });
}

/** A held request or a canary's first one must not reach a task that does not listen yet, whatever the cluster's default is. */
const needsPortCheck = ({ spec }: Service): boolean =>
  (sleepAfterMsOf(spec) ?? updateStrategyOf(spec)) !== undefined;

/** Returns the ports that a task's agent must watch. Undefined if the task gets no TCP traffic from outside. */
export function portCheckOf(
  task: Task,
  service: Service | undefined,
  cluster: Pick<Cluster, 'portReadiness'> | undefined,
): PortCheck | undefined {
  const usesHostNetwork = task.spec.networks?.some(({ target }) => target === 'host') === true;
  if (
    service === undefined ||
    usesHostNetwork ||
    !(cluster?.portReadiness === true || needsPortCheck(service))
  ) {
    return undefined;
  }
  const spec = trafficSpecOf(service, task);
  const routes = routesOf(spec);
  const published = tcpPortsOf(spec).map(({ targetPort }) => targetPort);
  const outgoing = service.handover?.outgoing.map(({ port }) => port) ?? [];
  if (routes.length + published.length + outgoing.length === 0) {
    return undefined;
  }
  if (spec.labels?.[PORT_READINESS_LABEL] === 'false' || service.jobIteration !== undefined) {
    // Routes still need the report, to find the exposed port.
    return { required: [], implicit: [], expected: [], published };
  }
  const named = routes.filter((route) => !hasImplicitPort(spec, route)).map(({ port }) => port);
  const implicit = routes
    .filter((route) => hasImplicitPort(spec, route))
    .map(({ protocol }) => standardPortOf(protocol));
  // A change in place may have removed a port since the task was created.
  const expected = task.expectedPorts?.filter((port) => published.includes(port) || implicit.includes(port));
  const proven = published.filter((port) => isOnTrial(service, task) && expected?.includes(port));
  return defined<PortCheck>({
    required: [...named, ...proven],
    implicit,
    exposed: exposedPortOf(spec),
    expected: outgoing.length === 0 ? expected : [...(expected ?? []), ...outgoing],
    published,
  });
}

/** Returns the targets of a task that differ from those of its service. */
function targetsOf(task: Task, service: Service): WireEndpoint['targets'] {
  const spec = trafficSpecOf(service, task);
  const targets: Record<string, WireTarget> = {};
  for (const route of servedRoutesOf(service)) {
    const target = routeTargetOf(route, spec, task);
    if (
      target.isFallback ||
      target.port !== route.port ||
      target.protocol !== route.protocol ||
      target.proxyProtocol !== route.proxyProtocol
    ) {
      targets[targetKeyOf(route)] = target;
    }
  }
  for (const port of ingressPortsOf(service)) {
    const target = portTargetOf(port, spec, task);
    if (target.isFallback || target.port !== port.targetPort) {
      targets[targetKeyOf(port)] = target;
    }
  }
  return Object.keys(targets).length === 0 ? undefined : targets;
}

/** Returns the fields of an endpoint for port readiness, or undefined if it has none. */
export function endpointTrafficOf(
  task: Task,
  service: Service | undefined,
  networkId: string,
): Pick<WireEndpoint, 'targets' | 'isAwaitingPort'> | undefined {
  const isIngress = task.spec.networks?.every(({ target }) => target !== networkId) ?? true;
  const targets = isIngress && service !== undefined ? targetsOf(task, service) : undefined;
  return isAwaitingPort(task) && passesReadiness(task) && task.desiredState === 'running' && !isLostTask(task)
    ? defined({ targets, isAwaitingPort: true })
    : targets && { targets };
}

/** Returns the tasks whose endpoints change with their service. Both must reach a node in one update. */
export function retargetedTasks(
  tx: Pick<ReadTx, 'tasksByService'>,
  { kind, id, old: before, new: after }: StoreEvent,
): { readonly kind: 'task'; readonly id: string }[] {
  if (kind !== 'service') {
    return [];
  }
  const isExposed = [before, after]
    .flatMap((service) => (service === undefined ? [] : reachOf(service)))
    .some((reach) => reach === EVERYWHERE || reach === ROUTED);
  const tasks = isExposed ? tx.tasksByService(id).filter(isLive) : [];
  const viewOf = (task: Task, service: Service | undefined): unknown =>
    service && [targetsOf(task, service), taskRoleOf(service, task)];
  const former = tasks.map((task) => viewOf(task, before));
  return tasks
    .filter((task, index) => !isDeepEqual(former[index], viewOf(task, after)))
    .map((task) => ({ kind: 'task', id: task.id }));
}
