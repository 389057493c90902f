import { isDeepEqual } from '@skep/kernel';
import type { Node, ServiceSpec } from '@skep/model';
import { constraintSubject, constraintsOf, matchesConstraint } from '@skep/model/constraint';
import { encryptionProblemOf, isEncryptedNetwork } from '@skep/model/network-encryption';

import { blocker, difference, type Finding } from './findings.ts';
import { hostnameOf, isUsable, type NodePlan } from './nodes.ts';
import type { TargetState } from './target.ts';
import type { SourceCopy } from './volumes.ts';
import { networkNamesOf, type Workload } from './workloads.ts';

/* The managers accept a service that they cannot schedule, so these problems would appear only during the downtime. */

/** A service as Skep will run it, and the volumes that are copied for it. */
export interface PlacedService {
  readonly spec: ServiceSpec;
  /** The paired Skep node of each of its tasks in Docker. */
  readonly nodeIds: readonly string[];
  readonly copies: readonly SourceCopy[];
}

export interface Nodes {
  readonly target: TargetState;
  readonly moves: NodePlan['moves'];
}

interface Context extends Nodes {
  readonly workload: Workload;
}

/** A spec with the constraints that a migration adds, and their reasons. */
export interface Constrained {
  readonly spec: ServiceSpec;
  readonly findings: readonly Finding[];
}

/** `all` has the services of all workloads. */
export function checkPlacement(
  service: PlacedService,
  all: readonly PlacedService[],
  context: Context,
): Finding[] {
  const nodes = matchingNodes(service.spec, context).filter(isUsable);
  return [
    ...(service.nodeIds.length === 0 ? [] : checkNodes(service, nodes, context)),
    ...checkReplicas(service, nodes),
    ...checkPeers(service, all),
  ];
}

/** Returns the nodes that satisfy the constraints once they have Docker's labels. */
export function matchingNodes({ task }: ServiceSpec, { target, moves }: Nodes): Node[] {
  return target.nodes
    .map((node) => [...moves.values()].find(({ to }) => to.id === node.id)?.to ?? node)
    .filter((node) =>
      constraintsOf(task.placement).every((constraint) =>
        matchesConstraint(constraint, constraintSubject(node)),
      ),
    );
}

/** Returns constraints that select `wanted` and none of `others`. Constraints have no "or". */
export function constraintsFor(wanted: readonly Node[], others: readonly Node[]): string[] {
  return wanted.length === 1
    ? wanted.map((node) => `node.hostname == ${hostnameOf(node)}`)
    : others.map((node) => `node.hostname != ${hostnameOf(node)}`).sort();
}

export function addConstraints(spec: ServiceSpec, added: readonly string[]): ServiceSpec {
  const { placement } = spec.task;
  const constraints = [...(placement?.constraints ?? []), ...added];
  return { ...spec, task: { ...spec.task, placement: { ...placement, constraints } } };
}

function checkNodes(
  { spec, copies }: PlacedService,
  nodes: readonly Node[],
  { workload }: Context,
): Finding[] {
  const { placement, resources } = spec.task;
  if ((resources?.reservations?.generic ?? []).length > 0) {
    return [
      blocker(
        `${spec.name} reserves generic resources, which Skep's nodes do not have; remove the reservation in Docker`,
      ),
    ];
  }
  if (nodes.length === 0) {
    const constraints = placement?.constraints ?? [];
    const suffix = constraints.length === 0 ? '' : ` with the constraints ${constraints.join(', ')}`;
    return [
      blocker(
        `no active Skep node can run ${spec.name}${suffix}; add or label a node, or change the service in Docker`,
      ),
    ];
  }
  const network = workload.networks.find(
    ({ name, driverOpts }) => isEncryptedNetwork(driverOpts) && networkNamesOf(spec).includes(name),
  );
  const canEncrypt = (node: Node): boolean => encryptionProblemOf(node) === undefined;
  const needed = nodes.some(canEncrypt) ? copies.map(({ move }) => move.to) : nodes;
  return network === undefined
    ? []
    : needed
        .filter((node) => !canEncrypt(node))
        .map((node) =>
          blocker(
            `${spec.name} needs the encrypted network ${network.name}, which ${hostnameOf(node)} cannot use: ${encryptionProblemOf(node) ?? ''}`,
          ),
        );
}

const nodeIdsOf = ({ copies }: PlacedService, volume: string): string[] =>
  copies.filter(({ name }) => name === volume).map(({ move }) => move.to.id);

/** Skep spreads the replicas that share a copy in Docker. */
function checkReplicas(service: PlacedService, nodes: readonly Node[]): Finding[] {
  return service.copies.flatMap(({ name }) => {
    const ids = nodeIdsOf(service, name);
    return new Set(ids).size < ids.length && nodes.some(({ id }) => !ids.includes(id))
      ? [
          difference(
            `replicas of ${service.spec.name} share volume ${name}; in Skep, some may start on another node with an empty one, unless a constraint prevents that`,
          ),
        ]
      : [];
  });
}

/** Skep runs replicated services that mount the same volume on the same copy. */
function checkPeers(service: PlacedService, all: readonly PlacedService[]): Finding[] {
  const isReplicated = ({ spec }: PlacedService): boolean => spec.mode.type === 'replicated';
  const peers = isReplicated(service) ? all.filter(isReplicated) : [];
  return service.copies.flatMap(({ name }) =>
    peers
      .filter((peer) => {
        const [own, other] = [service, peer].map((each) => [...new Set(nodeIdsOf(each, name))].sort());
        return other?.length !== 0 && !isDeepEqual(own, other);
      })
      .map((peer) =>
        blocker(
          `${service.spec.name} and ${peer.spec.name} use different copies of volume ${name}, but would share one in Skep; rename one volume, or run both services on one node`,
        ),
      ),
  );
}
