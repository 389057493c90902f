import { LINEARIZABLE, type Client, type ServiceView } from '@skep/contract';

import type { Connection } from '../../connection/connection.ts';
import type { ProgressLine } from '../../terminal/progress-line.ts';
import type { SourceState } from '../docker/objects.ts';
import type { DockerHelpers } from '../docker/readers.ts';
import type { DockerSource } from '../docker/source.ts';
import type { ObjectKind } from '../plan/objects.ts';
import { planMigration, type MigrationPlan, type PlanOptions, type WorkloadPlan } from '../plan/plan.ts';
import type { TargetState } from '../plan/target.ts';
import type { SourceService } from '../plan/workloads.ts';

/** Both clusters, and the options of one run. */
export interface Migration {
  readonly connection: Connection;
  readonly docker: DockerSource;
  readonly helpers: DockerHelpers;
  readonly line: ProgressLine;
  readonly options: PlanOptions & {
    readonly isCompose: boolean;
    readonly outputDir: string;
    readonly isQuiet: boolean;
    readonly timeoutMs: number | undefined;
  };
}

export interface Snapshot {
  readonly source: SourceState;
  readonly target: TargetState;
  readonly plan: MigrationPlan;
}

const NO_VOLUMES = { volumes: [], missing: [] };
const headers = LINEARIZABLE;

const nodeIdsOf = ({ instances }: SourceService): string[] => instances.map(({ nodeId }) => nodeId);

/** Reads both clusters, and plans what is left to do. */
export async function takeSnapshot(
  { connection, docker, options }: Migration,
  { withSizes = false, ...selection }: Partial<PlanOptions> & { readonly withSizes?: boolean } = {},
): Promise<Snapshot> {
  const [source, state, volumes] = await Promise.all([
    docker.read({ isCompose: options.isCompose, withSizes }),
    readManagers(connection.client),
    readVolumes(connection.client),
  ]);
  const target = { ...state, ...volumes };
  return { source, target, plan: planMigration(source, target, { ...options, ...selection }) };
}

/** Reads the managers of both clusters again, but only those nodes that run the selected workloads or get their volumes. */
export async function refreshSnapshot(
  { connection: { client }, docker, options }: Migration,
  previous: Snapshot,
  selection: Partial<PlanOptions>,
): Promise<Snapshot> {
  const { isCompose } = options;
  const planOptions = { ...options, ...selection };
  const [managed, state] = await Promise.all([
    docker.read({ isCompose, withSizes: false, known: previous.source.nodes }),
    readManagers(client),
  ]);
  const draft = planMigration(managed, { ...state, ...NO_VOLUMES }, planOptions);
  const services = draft.steps.flat().flatMap(({ workload }) => workload.services);
  const withVolumes = services.filter(({ spec }) =>
    spec.task.container.mounts?.some(({ type }) => type === 'volume'),
  );
  // The volume of a service without tasks can be on any node.
  const dataNodeIds = withVolumes.flatMap((service) =>
    service.instances.length === 0 ? managed.nodes.map(({ id }) => id) : nodeIdsOf(service),
  );
  const destinations = dataNodeIds.flatMap((id) => draft.nodes.moves.get(id)?.to.id ?? []);
  const sources = new Set([...dataNodeIds, ...services.flatMap(nodeIdsOf)]);
  const [nodes, volumes] = await Promise.all([
    isCompose ? managed.nodes : docker.refreshNodes(managed.nodes, sources),
    destinations.length === 0 ? NO_VOLUMES : readVolumes(client, { node: [...new Set(destinations)] }),
  ]);
  const [source, target] = [
    { ...managed, nodes },
    { ...state, ...volumes },
  ];
  return { source, target, plan: planMigration(source, target, planOptions) };
}

/** Reads only what shows in which cluster a workload runs. It is fast enough for the downtime. */
export async function refreshPhases(
  { connection: { client }, docker, options }: Migration,
  previous: Snapshot,
  selection: Partial<PlanOptions>,
): Promise<Snapshot> {
  const { nodes, localNodeId } = previous.source;
  const [changes, services] = await Promise.all([
    options.isCompose
      ? docker.refreshNodes(nodes, new Set([localNodeId])).then((read) => ({ nodes: read }))
      : docker.readServices().then((read) => ({ services: read })),
    listServices(client),
  ]);
  const [source, target] = [
    { ...previous.source, ...changes },
    { ...previous.target, services },
  ];
  return { source, target, plan: planMigration(source, target, { ...options, ...selection }) };
}

/** Removes the helpers that this run or an interrupted one has started for some workloads. */
export function removeHelpers(
  { helpers }: Migration,
  source: SourceState,
  plans: readonly Pick<WorkloadPlan, 'volumes' | 'objects'>[],
): Promise<void> {
  return helpers.remove(source.nodes, {
    volumes: plans.flatMap(({ volumes }) => volumes.map(({ name }) => name)),
    secretIds: plans.flatMap(({ objects }) => objects.secrets.map(({ ID }) => ID)),
  });
}

export const listServices = (client: Client): Promise<readonly ServiceView[]> =>
  client.call('listServices', { headers }).then(({ items }) => items);

export async function readObjects(client: Client): Promise<Pick<TargetState, ObjectKind>> {
  const [networks, secrets, configs] = await Promise.all([
    client.call('listNetworks', { headers }).then(({ items }) => items),
    client.call('listSecrets', { headers }).then(({ items }) => items),
    client.call('listConfigs', { headers }).then(({ items }) => items),
  ]);
  return { networks, secrets, configs };
}

async function readManagers(client: Client): Promise<Omit<TargetState, keyof typeof NO_VOLUMES>> {
  const [cluster, nodes, services, objects, placements] = await Promise.all([
    client.call('getCluster', {}),
    client.call('listNodes', { headers }).then(({ items }) => items),
    listServices(client),
    readObjects(client),
    client.call('listVolumePlacements', { headers }),
  ]);
  return { clusterId: cluster.id, nodes, services, ...objects, placements: placements.items };
}

/** The manager sends a request to each node. */
async function readVolumes(
  client: Client,
  filter: { readonly node?: string[] } = {},
): Promise<Pick<TargetState, keyof typeof NO_VOLUMES>> {
  const { items: volumes, missing } = await client.call('listVolumes', { query: filter });
  return { volumes, missing };
}
