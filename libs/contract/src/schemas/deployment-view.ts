import { z } from 'zod';

import { Deployment, DeploymentFailure, ServiceProgress } from '@skep/model';

export const DeploymentView = z.strictObject({
  ...Deployment.omit({ pending: true }).shape,
  /** The services whose result can still change. */
  progress: z.array(ServiceProgress).optional(),
});
export type DeploymentView = z.infer<typeof DeploymentView>;

/** A deployment without its changes, log and progress, as the state stream and the views of stacks have it. */
export const DeploymentSummary = z.strictObject({
  ...DeploymentView.omit({ changes: true, omittedChanges: true, log: true, progress: true }).shape,
  /** The services among its changes. */
  serviceIds: z.array(z.string()),
  /** Whether the result of one of its services can still change. */
  isTracked: z.boolean(),
});
export type DeploymentSummary = z.infer<typeof DeploymentSummary>;

/** The result of a change that starts no deployment. It has the states and rules of a service in a deployment. */
export const ServiceResult = z.strictObject({
  ...ServiceProgress.shape,
  failure: DeploymentFailure.optional(),
});
export type ServiceResult = z.infer<typeof ServiceResult>;
