import { z } from 'zod';

import { Deployment } from '@skep/model';

export const DeploymentView = Deployment.omit({ pending: true });
export type DeploymentView = z.infer<typeof DeploymentView>;

/** A deployment without its changes and log, as the state stream and the views of stacks have it. */
export const DeploymentSummary = z.strictObject({
  ...DeploymentView.omit({ changes: true, omittedChanges: true, log: true }).shape,
  /** The services among its changes. */
  serviceIds: z.array(z.string()),
  /** Whether the result of one of its services can still change. */
  isTracked: z.boolean(),
});
export type DeploymentSummary = z.infer<typeof DeploymentSummary>;
