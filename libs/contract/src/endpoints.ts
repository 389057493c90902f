import type { z } from 'zod';

import { accessEndpoints } from './endpoints/access.ts';
import { backupEndpoints } from './endpoints/backups.ts';
import { clusterEndpoints } from './endpoints/cluster.ts';
import { containerEndpoints } from './endpoints/containers.ts';
import { imageEndpoints } from './endpoints/images.ts';
import { nodeEndpoints } from './endpoints/nodes.ts';
import { notificationEndpoints } from './endpoints/notifications.ts';
import { pruneEndpoints } from './endpoints/prune.ts';
import { registryEndpoints } from './endpoints/registries.ts';
import { configEndpoints, networkEndpoints, secretEndpoints } from './endpoints/resources.ts';
import { serviceEndpoints } from './endpoints/services.ts';
import { sessionEndpoints } from './endpoints/session.ts';
import { stackGitEndpoints } from './endpoints/stack-git.ts';
import { stackEndpoints } from './endpoints/stacks.ts';
import { systemEndpoints } from './endpoints/system.ts';
import { taskEndpoints } from './endpoints/tasks.ts';
import { upgradeEndpoints } from './endpoints/upgrade.ts';
import { usageHistoryEndpoints } from './endpoints/usage-history.ts';
import { usageTrendEndpoints } from './endpoints/usage-trends.ts';
import { usageEndpoints } from './endpoints/usage.ts';
import { volumePlacementEndpoints } from './endpoints/volume-placements.ts';
import { volumeTransferEndpoints } from './endpoints/volume-transfers.ts';
import { volumeEndpoints } from './endpoints/volumes.ts';

/** Where every path of the table begins. */
export const API_PREFIX = '/api/v1';

export type Endpoints = typeof sessionEndpoints &
  typeof clusterEndpoints &
  typeof backupEndpoints &
  typeof notificationEndpoints &
  typeof nodeEndpoints &
  typeof serviceEndpoints &
  typeof taskEndpoints &
  typeof usageEndpoints &
  typeof usageHistoryEndpoints &
  typeof usageTrendEndpoints &
  typeof containerEndpoints &
  typeof imageEndpoints &
  typeof volumeEndpoints &
  typeof volumePlacementEndpoints &
  typeof volumeTransferEndpoints &
  typeof pruneEndpoints &
  typeof networkEndpoints &
  typeof secretEndpoints &
  typeof configEndpoints &
  typeof registryEndpoints &
  typeof stackEndpoints &
  typeof stackGitEndpoints &
  typeof accessEndpoints &
  typeof upgradeEndpoints &
  typeof systemEndpoints;

/**
 * The whole REST API, by operation. The manager's controllers, the OpenAPI document and the typed client are made
 * from this one table.
 */
export const ENDPOINTS: Endpoints = {
  ...sessionEndpoints,
  ...clusterEndpoints,
  ...backupEndpoints,
  ...notificationEndpoints,
  ...nodeEndpoints,
  ...serviceEndpoints,
  ...taskEndpoints,
  ...usageEndpoints,
  ...usageHistoryEndpoints,
  ...usageTrendEndpoints,
  ...containerEndpoints,
  ...imageEndpoints,
  ...volumeEndpoints,
  ...volumePlacementEndpoints,
  ...volumeTransferEndpoints,
  ...pruneEndpoints,
  ...networkEndpoints,
  ...secretEndpoints,
  ...configEndpoints,
  ...registryEndpoints,
  ...stackEndpoints,
  ...stackGitEndpoints,
  ...accessEndpoints,
  ...upgradeEndpoints,
  ...systemEndpoints,
};

export type Operation = keyof Endpoints;

/** What the caller of an operation sends, before defaults and conversions. */
export type ParamsOf<O extends Operation> = z.input<Endpoints[O]['params']>;
export type QueryOf<O extends Operation> = z.input<Endpoints[O]['query']>;
export type BodyOf<O extends Operation> = z.input<Endpoints[O]['body']>;
/** What the caller gets. */
export type ResponseOf<O extends Operation> = z.output<Endpoints[O]['response']>;

/** What the manager's handler of an operation receives after validation. */
export interface RequestOf<O extends Operation> {
  readonly params: z.output<Endpoints[O]['params']>;
  readonly query: z.output<Endpoints[O]['query']>;
  readonly body: z.output<Endpoints[O]['body']>;
}
