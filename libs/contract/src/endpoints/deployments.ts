import { z } from 'zod';

import { DeploymentState, ObjectName } from '@skep/model';

import { DeploymentView } from '../schemas/deployment-view.ts';
import { endpoint } from '../schemas/endpoint.ts';
import { Ref, listShape, page } from '../schemas/query.ts';

export const deploymentEndpoints = {
  listDeployments: endpoint({
    method: 'GET',
    path: '/deployments',
    tag: 'deployments',
    summary: 'List the deployments of stacks and services, newest first',
    access: 'service.read',
    scope: 'project',
    query: z.strictObject({
      /** Selects the deployments of a stack, and those of its individual services. */
      stack: ObjectName.optional(),
      /** Selects the deployments of a service, and those of its stack that changed it. */
      service: Ref.optional(),
      kind: DeploymentView.shape.kind.optional(),
      state: DeploymentState.optional(),
      limit: listShape.limit,
      cursor: listShape.cursor,
    }),
    response: page(DeploymentView),
  }),
  getDeployment: endpoint({
    method: 'GET',
    path: '/deployments/:deployment',
    tag: 'deployments',
    summary: 'Get a deployment by ID, or the latest one of a stack or service by its name',
    access: 'service.read',
    scope: 'project',
    params: z.strictObject({ deployment: Ref }),
    response: DeploymentView,
  }),
};
