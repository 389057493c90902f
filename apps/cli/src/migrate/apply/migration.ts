import { LINEARIZABLE, allPages, type Client } from '@skep/contract';

import type { Connection } from '../../connection/connection.ts';
import type { ProgressLine } from '../../terminal/progress-line.ts';
import type { SourceState } from '../docker/objects.ts';
import type { DockerHelpers } from '../docker/readers.ts';
import type { DockerSource } from '../docker/source.ts';
import { planMigration, type MigrationPlan, type PlanOptions, type WorkloadPlan } from '../plan/plan.ts';
import type { TargetState } from '../plan/target.ts';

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

/** Reads both clusters, and plans what is left to do. */
export async function takeSnapshot(
  { connection, docker, options }: Migration,
  { withSizes = false, ...selection }: Partial<PlanOptions> & { readonly withSizes?: boolean } = {},
): Promise<Snapshot> {
  const [source, target] = await Promise.all([
    docker.read({ isCompose: options.isCompose, withSizes }),
    readTarget(connection.client),
  ]);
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

export async function readTarget(client: Client): Promise<TargetState> {
  const headers = LINEARIZABLE;
  const missing: TargetState['missing'][number][] = [];
  const [cluster, nodes, services, networks, secrets, configs, volumes, placements] = await Promise.all([
    client.call('getCluster', {}),
    allPages((query) => client.call('listNodes', { query, headers })),
    allPages((query) => client.call('listServices', { query, headers })),
    allPages((query) => client.call('listNetworks', { query, headers })),
    allPages((query) => client.call('listSecrets', { query, headers })),
    allPages((query) => client.call('listConfigs', { query, headers })),
    allPages(async (query) => {
      const page = await client.call('listVolumes', { query });
      missing.push(...page.missing);
      return page;
    }),
    client.call('listVolumePlacements', { headers }),
  ]);
  return {
    clusterId: cluster.id,
    nodes,
    services,
    networks,
    secrets,
    configs,
    volumes,
    missing,
    placements: placements.items,
  };
}
