import { z } from 'zod';

import { DeploymentState, ObjectName } from '@skep/model';

import { DeploymentView, ServiceResult } from '../schemas/deployment-view.ts';
import { endpoint } from '../schemas/endpoint.ts';
import { QueryFlag, Ref, listShape, page, queryInt } from '../schemas/query.ts';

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
  getServiceResult: endpoint({
    method: 'GET',
    path: '/services/:service/result',
    tag: 'deployments',
    summary: 'Get the result of a change that starts no deployment, such as scaling or resuming an update',
    access: 'service.read',
    scope: 'project',
    params: z.strictObject({ service: Ref }),
    query: z.strictObject({
      /** The version after the change. Another one supersedes the change. */
      specVersion: queryInt(0, Number.MAX_SAFE_INTEGER).optional(),
      /** The replica count after the change. Another one supersedes the change. */
      replicas: queryInt(0, Number.MAX_SAFE_INTEGER).optional(),
      /** An update was running after the change, so its result counts. */
      isUpdating: QueryFlag.optional(),
    }),
    response: ServiceResult,
  }),
};
