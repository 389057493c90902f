import { isDeepEqual } from '@skep/kernel';
import {
  canonicalTaskSpec,
  isSameSpec,
  withEnding,
  type PortConfig,
  type Service,
  type ServiceSpec,
  type Task,
  type TaskSpec,
} from '@skep/model';

import { hostModePorts, needsIngress } from './allocator/ports.ts';

/** What a changed spec means for the tasks that run. */
export type SpecChange =
  /** The specs are equal. */
  | 'none'
  /** The control plane acts on it; running tasks stay as they are. */
  | 'in-place'
  /** Each task has to be replaced by a new one. */
  | 'replace';

/**
 * The part of a task spec that is fixed once a container exists. Restart and placement rules are read from the service, and
 * so is how a task ends. A virtual address is the service's own.
 */
function fixedPart(spec: TaskSpec): object {
  const { restart: _restart, placement: _placement, networks, ...fixed } = canonicalTaskSpec(spec);
  return {
    ...fixed,
    container: withEnding(fixed.container, {}),
    networks: networks?.map(({ ipv4Address: _virtual, ...network }) => network),
  };
}

/**
 * Whether going from one spec to another needs new tasks. As in Swarm, but that ports of the routing mesh, the restart
 * policy, placement rules that the task still satisfies, and the way to end change without a restart.
 */
export function specChange(before: ServiceSpec, after: ServiceSpec): SpecChange {
  if (isSameSpec(before, after)) {
    return 'none';
  }
  const isSame =
    isDeepEqual(fixedPart(before.task), fixedPart(after.task)) &&
    areSamePorts(hostModePorts(before), hostModePorts(after)) &&
    needsIngress(before) === needsIngress(after);
  return isSame ? 'in-place' : 'replace';
}

/** The last comparison: thousands of tasks, one after another, share one spec. */
let compared: { readonly service: Service; readonly like: Task; readonly isCurrent: boolean } | undefined;

/** Whether a task was made from what its service wants now. */
export function isTaskCurrent(service: Service, task: Task): boolean {
  if (task.specVersion === service.specVersion) {
    return true;
  }
  const isSame =
    compared?.service === service &&
    compared.like.spec === task.spec &&
    compared.like.endpointPorts === task.endpointPorts;
  if (compared === undefined || !isSame) {
    compared = { service, like: task, isCurrent: isMadeAlike(service, task) };
  }
  return compared.isCurrent;
}

function isMadeAlike(service: Service, task: Task): boolean {
  return (
    isDeepEqual(fixedPart(task.spec), fixedPart(service.spec.task)) &&
    areSamePorts(portsOfTask(task), hostModePorts(service.spec)) &&
    (task.endpointPorts ?? []).some(isIngress) === needsIngress(service.spec)
  );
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

/** The ports that a task binds on its node. */
function portsOfTask(task: Task): PortConfig[] {
  return (task.endpointPorts ?? []).filter((port) => !isIngress(port));
}
