import type { z } from 'zod';

import { accessEndpoints } from './endpoints/access.ts';
import { auditEndpoints } from './endpoints/audit.ts';
import { autoscaleEndpoints } from './endpoints/autoscale.ts';
import { backupEndpoints } from './endpoints/backups.ts';
import { buildEndpoints } from './endpoints/builds.ts';
import { caEndpoints } from './endpoints/ca.ts';
import { certificateEndpoints } from './endpoints/certificates.ts';
import { cliLoginEndpoints } from './endpoints/cli-logins.ts';
import { clusterEndpoints } from './endpoints/cluster.ts';
import { containerEndpoints } from './endpoints/containers.ts';
import { deploymentEndpoints } from './endpoints/deployments.ts';
import { dockerListenerEndpoints } from './endpoints/docker-listener.ts';
import { domainEndpoints } from './endpoints/domains.ts';
import { findingEndpoints } from './endpoints/findings.ts';
import { floatingIpEndpoints } from './endpoints/floating-ip.ts';
import { heartbeatEndpoints } from './endpoints/heartbeat.ts';
import { imageEndpoints } from './endpoints/images.ts';
import { nodeEndpoints } from './endpoints/nodes.ts';
import { notificationEndpoints } from './endpoints/notifications.ts';
import { previewEndpoints } from './endpoints/previews.ts';
import { projectEndpoints } from './endpoints/projects.ts';
import { pruneEndpoints } from './endpoints/prune.ts';
import { quotaEndpoints } from './endpoints/quotas.ts';
import { rebalanceEndpoints } from './endpoints/rebalance.ts';
import { redeployEndpoints } from './endpoints/redeploy.ts';
import { registryEndpoints } from './endpoints/registries.ts';
import { configEndpoints, networkEndpoints, secretEndpoints } from './endpoints/resources.ts';
import { scheduleEndpoints } from './endpoints/schedules.ts';
import { secondFactorEndpoints } from './endpoints/second-factor.ts';
import { secretSourceEndpoints } from './endpoints/secret-sources.ts';
import { serviceEndpoints } from './endpoints/services.ts';
import { sessionEndpoints } from './endpoints/session.ts';
import { silenceEndpoints } from './endpoints/silences.ts';
import { ssoEndpoints } from './endpoints/sso.ts';
import { stackGitEndpoints } from './endpoints/stack-git.ts';
import { stackMoveEndpoints } from './endpoints/stack-moves.ts';
import { stackRestoreEndpoints } from './endpoints/stack-restores.ts';
import { stackEndpoints } from './endpoints/stacks.ts';
import { stagedUpdateEndpoints } from './endpoints/staged-updates.ts';
import { systemEndpoints } from './endpoints/system.ts';
import { taskEndpoints } from './endpoints/tasks.ts';
import { templateEndpoints } from './endpoints/templates.ts';
import { upgradeEndpoints } from './endpoints/upgrade.ts';
import { usageHistoryEndpoints } from './endpoints/usage-history.ts';
import { usageTrendEndpoints } from './endpoints/usage-trends.ts';
import { usageEndpoints } from './endpoints/usage.ts';
import { volumeImportEndpoints } from './endpoints/volume-imports.ts';
import { volumePlacementEndpoints } from './endpoints/volume-placements.ts';
import { volumeSetEndpoints } from './endpoints/volume-sets.ts';
import { volumeTransferEndpoints } from './endpoints/volume-transfers.ts';
import { volumeEndpoints } from './endpoints/volumes.ts';

export type Endpoints = typeof sessionEndpoints &
  typeof secondFactorEndpoints &
  typeof clusterEndpoints &
  typeof caEndpoints &
  typeof backupEndpoints &
  typeof notificationEndpoints &
  typeof floatingIpEndpoints &
  typeof heartbeatEndpoints &
  typeof ssoEndpoints &
  typeof cliLoginEndpoints &
  typeof auditEndpoints &
  typeof silenceEndpoints &
  typeof nodeEndpoints &
  typeof serviceEndpoints &
  typeof redeployEndpoints &
  typeof scheduleEndpoints &
  typeof deploymentEndpoints &
  typeof autoscaleEndpoints &
  typeof quotaEndpoints &
  typeof secretSourceEndpoints &
  typeof findingEndpoints &
  typeof rebalanceEndpoints &
  typeof domainEndpoints &
  typeof certificateEndpoints &
  typeof taskEndpoints &
  typeof usageEndpoints &
  typeof usageHistoryEndpoints &
  typeof usageTrendEndpoints &
  typeof containerEndpoints &
  typeof imageEndpoints &
  typeof buildEndpoints &
  typeof volumeEndpoints &
  typeof volumeImportEndpoints &
  typeof volumePlacementEndpoints &
  typeof volumeTransferEndpoints &
  typeof volumeSetEndpoints &
  typeof pruneEndpoints &
  typeof networkEndpoints &
  typeof secretEndpoints &
  typeof configEndpoints &
  typeof registryEndpoints &
  typeof stackEndpoints &
  typeof stackGitEndpoints &
  typeof stagedUpdateEndpoints &
  typeof previewEndpoints &
  typeof stackRestoreEndpoints &
  typeof stackMoveEndpoints &
  typeof templateEndpoints &
  typeof accessEndpoints &
  typeof projectEndpoints &
  typeof dockerListenerEndpoints &
  typeof upgradeEndpoints &
  typeof systemEndpoints;

/** The REST API by operation: the source of the manager's controllers, the OpenAPI document and the typed client. */
export const ENDPOINTS: Endpoints = {
  ...sessionEndpoints,
  ...secondFactorEndpoints,
  ...clusterEndpoints,
  ...caEndpoints,
  ...backupEndpoints,
  ...notificationEndpoints,
  ...floatingIpEndpoints,
  ...heartbeatEndpoints,
  ...ssoEndpoints,
  ...cliLoginEndpoints,
  ...auditEndpoints,
  ...silenceEndpoints,
  ...nodeEndpoints,
  ...serviceEndpoints,
  ...redeployEndpoints,
  ...scheduleEndpoints,
  ...deploymentEndpoints,
  ...autoscaleEndpoints,
  ...quotaEndpoints,
  ...secretSourceEndpoints,
  ...stagedUpdateEndpoints,
  ...previewEndpoints,
  ...findingEndpoints,
  ...rebalanceEndpoints,
  ...domainEndpoints,
  ...certificateEndpoints,
  ...taskEndpoints,
  ...usageEndpoints,
  ...usageHistoryEndpoints,
  ...usageTrendEndpoints,
  ...containerEndpoints,
  ...imageEndpoints,
  ...buildEndpoints,
  ...volumeEndpoints,
  ...volumeImportEndpoints,
  ...volumePlacementEndpoints,
  ...volumeTransferEndpoints,
  ...volumeSetEndpoints,
  ...pruneEndpoints,
  ...networkEndpoints,
  ...secretEndpoints,
  ...configEndpoints,
  ...registryEndpoints,
  ...stackEndpoints,
  ...stackGitEndpoints,
  ...stackRestoreEndpoints,
  ...stackMoveEndpoints,
  ...templateEndpoints,
  ...accessEndpoints,
  ...projectEndpoints,
  ...dockerListenerEndpoints,
  ...upgradeEndpoints,
  ...systemEndpoints,
};

export type Operation = keyof Endpoints;

/** The input types of an operation, before defaults and conversions. */
export type ParamsOf<O extends Operation> = z.input<Endpoints[O]['params']>;
export type QueryOf<O extends Operation> = z.input<Endpoints[O]['query']>;
export type BodyOf<O extends Operation> = z.input<Endpoints[O]['body']>;
/** The response type of an operation. */
export type ResponseOf<O extends Operation> = z.output<Endpoints[O]['response']>;

/** The validated request that the manager's handler receives. */
export interface RequestOf<O extends Operation> {
  readonly params: z.output<Endpoints[O]['params']>;
  readonly query: z.output<Endpoints[O]['query']>;
  readonly body: z.output<Endpoints[O]['body']>;
}
