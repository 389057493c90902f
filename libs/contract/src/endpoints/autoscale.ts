import { z } from 'zod';

import { AutoscaleStatus } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref, listShape, page } from '../schemas/query.ts';

const AutoscalerView = z.strictObject({
  ...AutoscaleStatus.shape,
  /** The state as a sentence, in the language of `Accept-Language`. */
  message: z.string(),
});

export const autoscaleEndpoints = {
  listAutoscalers: endpoint({
    method: 'GET',
    path: '/autoscalers',
    tag: 'services',
    summary: 'List the autoscaling status of all services that have `skep.autoscale.*` labels',
    access: 'service.read',
    scope: 'project',
    isAtLeader: true,
    query: z.strictObject(listShape),
    response: page(AutoscalerView),
  }),
  getAutoscaler: endpoint({
    method: 'GET',
    path: '/services/:service/autoscaler',
    tag: 'services',
    summary: 'Get the autoscaling status of a service: its metrics, its state and the last decision',
    access: 'service.read',
    scope: 'project',
    isAtLeader: true,
    params: z.strictObject({ service: Ref }),
    response: AutoscalerView,
  }),
};
