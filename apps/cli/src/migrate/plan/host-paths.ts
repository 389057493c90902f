import type { ServiceSpec } from '@skep/model';

import { blocker, difference, risk, type Finding, type Risk } from './findings.ts';
import { hostnameOf, isUsable, type NodeMove } from './nodes.ts';
import { addConstraints, constraintsFor, matchingNodes, type Constrained, type Nodes } from './placement.ts';
import type { SourceService } from './workloads.ts';

/** Paths that every host has, and that hold no data of a service. */
export const SYSTEM_PATH =
  /^\/(?:$|(?:dev|proc|sys|run|var\/run|var\/log|lib\/modules|usr\/share\/zoneinfo)(?:\/|$)|etc\/(?:localtime|timezone|hostname|machine-id|os-release)$)/;
/** A path inside a volume is not matched, because it holds the data of a service. */
const DOCKER_DATA = /^\/var\/lib\/docker(?:\/(?!volumes\/.)|$)/;

interface Context extends Nodes {
  readonly allowed: readonly Risk[];
}

/**
 * Keeps the tasks of a service on the nodes that are paired with those that have its host paths. Skep does not track host
 * paths, so a task could otherwise start on an empty directory. `devices` are those of its local volumes.
 */
export function planHostPaths(
  { spec, instances }: Pick<SourceService, 'spec' | 'instances'>,
  devices: readonly string[],
  context: Context,
): Constrained & { readonly nodeIds: readonly string[] } {
  const disks = devices.filter((path) => path.startsWith('/dev/'));
  const binds = [
    ...(spec.task.container.mounts ?? []).flatMap(({ type, source = '' }) =>
      type === 'bind' ? [source] : [],
    ),
    ...devices.filter((path) => !disks.includes(path)),
  ];
  const ofDocker = binds
    .filter((path) => DOCKER_DATA.test(path))
    .map((path) => difference(`${spec.name} mounts ${path}, which has none of Skep's containers or volumes`));
  const paths = new Set([
    ...binds.filter((path) => !DOCKER_DATA.test(path) && !SYSTEM_PATH.test(path)),
    ...disks,
  ]);
  if (paths.size === 0) {
    return { spec, nodeIds: [], findings: ofDocker };
  }
  const subject = `the host ${paths.size === 1 ? 'path' : 'paths'} ${[...paths].join(', ')}`;
  const homes = [...new Set(instances.flatMap(({ nodeId }) => context.moves.get(nodeId) ?? []))];
  const pinned = pin(spec, { subject, homes }, context);
  const elsewhere = homes.filter(({ isSameHost }) => !isSameHost);
  const routes = elsewhere.map(({ from, to }) => `from ${from.hostname} to ${hostnameOf(to)}`).join(', ');
  const notCopied = risk(
    'bind-mounts',
    `the data in ${subject} of ${spec.name} does not move; stop all writes and copy it yourself ${routes} before you run apply`,
    'move it into a named volume instead',
    context.allowed,
  );
  const perSlot = risk(
    'bind-mounts',
    `${spec.name} has a host path for each slot, and a slot may start on another node in Skep`,
    'use a named volume with {{.Task.Slot}} in its name',
    context.allowed,
  );
  const isPerSlot = homes.length > 1 && [...paths].some((path) => path.includes('.Task.Slot'));
  return {
    spec: pinned.spec,
    nodeIds: homes.map(({ from }) => from.id),
    findings: [
      ...ofDocker,
      ...(elsewhere.length > 0 ? [notCopied] : []),
      ...(isPerSlot ? [perSlot] : []),
      ...pinned.findings,
    ],
  };
}

function pin(
  spec: ServiceSpec,
  { subject, homes }: { readonly subject: string; readonly homes: readonly NodeMove[] },
  context: Context,
): Constrained {
  const result = (...findings: Finding[]): Constrained => ({ spec, findings });
  if (homes.length === 0) {
    return result(
      difference(
        `${spec.name} has no task, so it is unknown which node has ${subject}; that data does not move, so check the constraints before you start it in Skep`,
      ),
    );
  }
  const matching = matchingNodes(spec, context);
  const unusable = homes.filter(({ to }) => !isUsable(to) || !matching.some(({ id }) => id === to.id));
  if (unusable.length > 0) {
    return result(
      ...unusable.map(({ from, to }) =>
        blocker(
          `${spec.name} needs ${subject} on ${hostnameOf(to)}, which is not active or does not satisfy its constraints; change the node or the service, or choose another node with --node ${from.hostname}=NODE`,
        ),
      ),
    );
  }
  const others = matching.filter(({ id }) => !homes.some(({ to }) => to.id === id));
  if (others.length === 0) {
    return result();
  }
  // A global service is meant to run on every node, each with its own files.
  if (spec.mode.type === 'global') {
    const names = others.map(hostnameOf).join(', ');
    return result(difference(`${spec.name} also starts on ${names}, without Docker's data in ${subject}`));
  }
  const constraints = constraintsFor(
    matching.filter((node) => !others.includes(node)),
    others,
  );
  return {
    spec: addConstraints(spec, constraints),
    findings: [
      difference(
        `${spec.name} is constrained with ${constraints.join(', ')} to stay with ${subject}; remove that later if all nodes have the same files`,
      ),
    ],
  };
}
