import { z } from 'zod';

import { UpdateState } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref, Removed } from '../schemas/query.ts';
import { WebhookCreated } from './stack-git.ts';

const ServiceParams = z.strictObject({ service: Ref });

/** The redeploy webhook of a service, without its secret. */
const ServiceWebhookView = z.strictObject({
  ...WebhookCreated.omit({ secret: true }).shape,
  /** The user or token whose permissions apply to each call. */
  setBy: z.string(),
  setAtMs: z.int(),
});

const ServiceWebhookCreated = z.object({ rev: z.int(), webhook: WebhookCreated });

/** The query of `POST /services/:service/redeploy`. The route is not in the table, because a signature covers its raw body. */
export const RedeployQuery = z.strictObject({
  /** Another tag of the same repository. */
  tag: z
    .string()
    .regex(
      /^\w[\w.-]{0,127}$/,
      'must be a tag such as 1.4.2, without a repository or digest: up to 128 letters, digits, underscores, periods and dashes',
    )
    .optional(),
});
export type RedeployQuery = z.infer<typeof RedeployQuery>;

/** The response to a call of a redeploy webhook. */
export const RedeployResult = z.object({
  /** `ignored`: a registry notification that needs no update and must not be sent again. */
  result: z.enum(['updated', 'unchanged', 'ignored']),
  message: z.string(),
  service: z.string(),
  /** The image of the service after the call. */
  image: z.string(),
  /** The state of the service's last update, if it had one. */
  updateState: UpdateState.optional(),
  /** The deployment that the call started. */
  deploymentId: z.string().optional(),
});
export type RedeployResult = z.infer<typeof RedeployResult>;

export const redeployEndpoints = {
  getServiceWebhook: endpoint({
    method: 'GET',
    path: '/services/:service/webhook',
    tag: 'services',
    summary: 'Get the redeploy webhook of a service, without its secret',
    access: 'service.read',
    scope: 'project',
    params: ServiceParams,
    response: ServiceWebhookView,
  }),
  createServiceWebhook: endpoint({
    method: 'POST',
    path: '/services/:service/webhook',
    tag: 'services',
    summary:
      'Create the redeploy webhook of a service. A POST to its URL updates the service to the current digest of its tag. The secret is returned only once',
    access: 'service.write',
    scope: 'project',
    status: 201,
    params: ServiceParams,
    response: ServiceWebhookCreated,
  }),
  rotateServiceWebhook: endpoint({
    method: 'POST',
    path: '/services/:service/webhook/rotate',
    tag: 'services',
    summary: 'Replace the secret of a redeploy webhook. The caller becomes its owner',
    access: 'service.write',
    scope: 'project',
    params: ServiceParams,
    response: ServiceWebhookCreated,
  }),
  removeServiceWebhook: endpoint({
    method: 'DELETE',
    path: '/services/:service/webhook',
    tag: 'services',
    summary: 'Remove the redeploy webhook of a service',
    access: 'service.write',
    scope: 'project',
    params: ServiceParams,
    response: Removed,
  }),
};
