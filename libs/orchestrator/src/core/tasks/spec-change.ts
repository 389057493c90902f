import { isDeepEqual } from '@skep/kernel';
import {
  canonicalTaskSpec,
  isSameSpec,
  withStopSettings,
  type PortConfig,
  type Service,
  type ServiceSpec,
  type Task,
  type TaskSpec,
} from '@skep/model';
import { haveSameReadinessCheck } from '@skep/model/readiness-check';
import { routesOf } from '@skep/model/route-labels';
import { hasAutomaticFailover } from '@skep/model/task-lease';

import { hostModePorts, needsIngress } from './task-ports.ts';

export type SpecChange =
  /** The specs are equal. */
  | 'none'
  /** The change applies without replacing tasks. */
  | 'in-place'
  /** Every task must be replaced. */
  | 'replace';

/**
 * Returns the part of a task spec that is immutable once the container exists. The restart policy, placement and stop
 * settings are read from the service, and the VIP belongs to the service.
 */
export function immutablePart(spec: TaskSpec): object {
  const { restart: _restart, placement: _placement, networks, ...fixed } = canonicalTaskSpec(spec);
  return {
    ...fixed,
    container: withStopSettings(fixed.container, {}),
    networks: networks?.map(({ ipv4Address: _virtual, ...network }) => network),
  };
}

/**
 * Classifies a spec change. Unlike in Swarm, these change in place: routing mesh ports, the restart policy, placement
 * rules that the task still satisfies, and stop settings.
 */
export function specChange(before: ServiceSpec, after: ServiceSpec): SpecChange {
  if (isSameSpec(before, after)) {
    return 'none';
  }
  const isSame =
    isDeepEqual(immutablePart(before.task), immutablePart(after.task)) &&
    areSamePorts(hostModePorts(before), hostModePorts(after)) &&
    haveSameReadinessCheck(before, after) &&
    hasAutomaticFailover(before) === hasAutomaticFailover(after) &&
    needsIngress(before) === needsIngress(after);
  return isSame ? 'in-place' : 'replace';
}

/** Memoizes the last comparison, because thousands of consecutive tasks share one spec. */
let lastComparison:
  | { readonly service: Service; readonly like: Task; readonly isCurrent: boolean }
  | undefined;

/** Whether a task matches its service's current spec, apart from in-place changes. */
export function isTaskCurrent(service: Service, task: Task): boolean {
  if (task.specVersion === service.specVersion) {
    return true;
  }
  // A release that was rolled back runs again, even if its earlier task completed.
  if (task.specVersion < (service.skippedRun?.specVersion ?? 0)) {
    return false;
  }
  const isSame =
    lastComparison?.service === service &&
    lastComparison.like.spec === task.spec &&
    lastComparison.like.endpointPorts === task.endpointPorts &&
    hasAutomaticFailover(lastComparison.like) === hasAutomaticFailover(task) &&
    lastComparison.like.networks.length === task.networks.length &&
    (task.networks.length > 0 || lastComparison.like.labels === task.labels);
  if (lastComparison === undefined || !isSame) {
    lastComparison = { service, like: task, isCurrent: matchesSpec(service, task) };
  }
  return lastComparison.isCurrent && haveSameReadinessCheck(task, service.spec);
}

function matchesSpec(service: Service, task: Task): boolean {
  return (
    isDeepEqual(immutablePart(task.spec), immutablePart(service.spec.task)) &&
    areSamePorts(portsOfTask(task), hostModePorts(service.spec)) &&
    hasAutomaticFailover(task) === hasAutomaticFailover(service.spec) &&
    isOnIngress(task) === needsIngress(service.spec)
  );
}

/** Whether a task has joined the ingress network, or was created to join it. Its spec does not list that network. */
function isOnIngress({ networks, spec, endpointPorts = [], labels }: Task): boolean {
  return networks.length === 0
    ? endpointPorts.some(isIngress) || routesOf({ labels }).length > 0
    : networks.some(({ networkId }) => spec.networks?.every(({ target }) => target !== networkId) ?? true);
}

function areSamePorts(a: readonly PortConfig[], b: readonly PortConfig[]): boolean {
  const keys = (ports: readonly PortConfig[]): string[] =>
    ports
      .map(({ name, protocol, targetPort, publishedPort, hostIp }) =>
        JSON.stringify([name, protocol, targetPort, publishedPort, hostIp]),
      )
      .sort();
  return isDeepEqual(keys(a), keys(b));
}

const isIngress = (port: PortConfig): boolean => port.publishMode === 'ingress';

/** Returns the host-mode ports of a task. */
function portsOfTask(task: Task): PortConfig[] {
  return (task.endpointPorts ?? []).filter((port) => !isIngress(port));
}
