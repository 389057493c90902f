import { runsOncePerSlot, isTerminalState, type ServiceSpec, type Task } from '@skep/model';

import { hasEnded, type SourceState, type SwarmTask } from '../docker/objects.ts';
import { blocker, type Finding } from './findings.ts';
import { SYSTEM_PATH } from './host-paths.ts';
import { hostnameOf } from './nodes.ts';
import type { TargetState } from './target.ts';
import type { Workload } from './workloads.ts';

/* A node that is cut off keeps its tasks running. One that writes data must not also start in the other cluster. */

function writesData({ container }: ServiceSpec['task']): boolean {
  return (container.mounts ?? []).some(
    ({ type, source = '', readOnly }) =>
      readOnly !== true && (type === 'volume' || (type === 'bind' && !SYSTEM_PATH.test(source))),
  );
}

const mustNotRunTwice = (spec: ServiceSpec): boolean => runsOncePerSlot(spec) || writesData(spec.task);

/** Returns a blocker for each writer on a Docker node that is down, unless Docker itself has replaced it. */
export function checkDockerWriters({ services, dockerServices }: Workload, source: SourceState): Finding[] {
  return services
    .filter(({ spec }) => mustNotRunTwice(spec))
    .flatMap(({ spec: { name } }) => {
      const id = dockerServices.find(({ Spec }) => Spec.Name === name)?.ID;
      const tasks = source.tasks.filter((task) => task.ServiceID === id && !hasEnded(task));
      const isReplaced = ({ Slot = 0, NodeID }: SwarmTask): boolean =>
        Slot > 0 &&
        tasks.some(
          (other) =>
            other.Slot === Slot &&
            other.NodeID !== NodeID &&
            other.DesiredState === 'running' &&
            other.Status.State === 'running',
        );
      return source.nodes
        .filter(
          (node) =>
            node.isDown === true && tasks.some((task) => task.NodeID === node.id && !isReplaced(task)),
        )
        .map(({ hostname }) =>
          blocker(
            `${name} may still write data on Docker node ${hostname}, which is down; reconnect the node, or power it off and run "docker node rm ${hostname}"`,
          ),
        );
    });
}

/** Whether a Skep task belongs to one of the services, and must not run twice. */
export const isWriterOf = (specs: readonly ServiceSpec[], task: Task): boolean =>
  specs.some((spec) => task.serviceName === spec.name && (mustNotRunTwice(spec) || writesData(task.spec)));

/** Describes each unreachable Skep node on which one of the services may write data. */
export function checkSkepWriters(
  specs: readonly ServiceSpec[],
  tasks: readonly Task[],
  { nodes, placements }: Pick<TargetState, 'nodes' | 'placements'>,
): string[] {
  const mayWriteOn = (nodeId: string, spec: ServiceSpec): boolean =>
    tasks.some(
      (task) =>
        task.nodeId === nodeId &&
        (!isTerminalState(task.status.state) || task.status.state === 'orphaned') &&
        isWriterOf([spec], task),
    ) ||
    // The managers delete the tasks of a node that stays down, but keep the bindings.
    (mustNotRunTwice(spec) &&
      placements.some(
        (copy) => copy.nodeId === nodeId && copy.users.some(({ service }) => service === spec.name),
      ));
  return nodes
    .filter(({ status }) => status.state !== 'ready' && status.isPoweredOff !== true)
    .flatMap((node) => {
      const names = new Set(specs.filter((spec) => mayWriteOn(node.id, spec)).map(({ name }) => name));
      const host = hostnameOf(node);
      return names.size === 0
        ? []
        : `${[...names].join(', ')} may still write data on ${host}, which is unreachable; reconnect the node, or power it off and run "swarm node failover --powered-off ${host}"`;
    });
}
