import { z } from 'zod';

import { ServiceSpec } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Plan } from '../schemas/plan.ts';
import {
  QueryFlag,
  QueryList,
  Ref,
  Removed,
  Version,
  changed,
  listShape,
  page,
  queryInt,
} from '../schemas/query.ts';
import { ServiceRevisionView, ServiceView } from '../schemas/views.ts';
import { ExplainView } from '../schemas/why.ts';
import { MergePatch } from './cluster.ts';
import { ServiceRequest } from './registries.ts';

const ServiceParams = z.strictObject({ service: Ref });
const VersionQuery = z.strictObject({ version: Version.optional() });
const UpdateQuery = z.strictObject({
  ...VersionQuery.shape,
  /** Apply the replica count of the request to an autoscaled service. By default, it keeps its current count. */
  scale: QueryFlag.optional(),
});

const ReplaceQuery = z.strictObject({
  ...UpdateQuery.shape,
  /**
   * The spec was not derived from the current one. It then removes only the restrictions that an earlier such request set. This
   * is the default without `version`.
   */
  declarative: QueryFlag.optional(),
});

const ServicePlan = z.strictObject({
  ...Plan.shape,
  /** The service version that the plan is based on. Pass it to `putService` with `spec`. */
  version: z.int().nonnegative(),
  /** Absent if the source cannot be parsed. */
  spec: ServiceSpec.optional(),
});

const exampleSpec: z.input<typeof ServiceSpec> = {
  name: 'web',
  task: { container: { image: 'nginx:1.27' } },
  mode: { type: 'replicated', replicas: 3 },
  endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' }] },
};

export const serviceEndpoints = {
  listServices: endpoint({
    method: 'GET',
    path: '/services',
    tag: 'services',
    summary: 'List services with their task counts',
    access: 'service.read',
    scope: 'project',
    query: z.strictObject({
      ...listShape,
      mode: QueryList.optional(),
      stack: z.string().max(63).optional(),
    }),
    response: page(ServiceView),
  }),
  createService: endpoint({
    method: 'POST',
    path: '/services',
    tag: 'services',
    summary: 'Create a service. Networks, secrets and configs can be referenced by name',
    access: 'service.write',
    scope: 'project',
    status: 201,
    body: ServiceRequest,
    response: changed(ServiceView),
    example: exampleSpec,
  }),
  explainService: endpoint({
    method: 'GET',
    path: '/services/:service/explain',
    tag: 'services',
    summary: 'Diagnose a service: the problem, its start time, its cause and a remedy',
    access: 'service.read',
    scope: 'project',
    params: ServiceParams,
    response: ExplainView,
  }),
  getService: endpoint({
    method: 'GET',
    path: '/services/:service',
    tag: 'services',
    summary: 'Get a service by ID or name',
    access: 'service.read',
    scope: 'project',
    params: ServiceParams,
    response: ServiceView,
  }),
  exportService: endpoint({
    method: 'GET',
    path: '/services/:service/export',
    tag: 'services',
    summary: 'Export a service as a Compose file. Its networks, secrets and configs are declared external',
    access: 'service.read',
    scope: 'project',
    params: ServiceParams,
    response: z.strictObject({ name: z.string(), source: z.string() }),
  }),
  planService: endpoint({
    method: 'POST',
    path: '/services/:service/plan',
    tag: 'services',
    summary:
      'Plan a change to the Compose file of a service. Returns the new spec, or errors with line and column in `blockers`',
    access: 'service.write',
    scope: 'project',
    params: ServiceParams,
    body: z.strictObject({
      /** The edited Compose file, which contains only this service. */
      source: z.string().min(1, 'source must be provided'),
      /**
       * The file before the edit. Fields that are equal in both keep their current values. Defaults to the current
       * export.
       */
      from: z.string().min(1).optional(),
    }),
    response: ServicePlan,
    example: { source: 'services:\n  web:\n    image: nginx:1.28\n    deploy:\n      replicas: 3\n' },
  }),
  putService: endpoint({
    method: 'PUT',
    path: '/services/:service',
    tag: 'services',
    summary: 'Replace the spec of a service. Tasks are updated according to the update policy',
    access: 'service.write',
    scope: 'project',
    params: ServiceParams,
    query: ReplaceQuery,
    body: ServiceRequest,
    response: changed(ServiceView),
    example: exampleSpec,
  }),
  patchService: endpoint({
    method: 'PATCH',
    path: '/services/:service',
    tag: 'services',
    summary: 'Update a service with a merge patch of its spec',
    access: 'service.write',
    scope: 'project',
    params: ServiceParams,
    query: UpdateQuery,
    body: MergePatch,
    response: changed(ServiceView),
    example: { task: { container: { image: 'nginx:1.28' } } },
  }),
  removeService: endpoint({
    method: 'DELETE',
    path: '/services/:service',
    tag: 'services',
    summary: 'Remove a service and its tasks',
    access: 'service.write',
    scope: 'project',
    params: ServiceParams,
    response: Removed,
  }),
  scaleService: endpoint({
    method: 'POST',
    path: '/services/:service/scale',
    tag: 'services',
    summary: 'Set the number of replicas',
    access: 'service.operate',
    scope: 'project',
    params: ServiceParams,
    query: VersionQuery,
    body: z.strictObject({ replicas: z.int().min(0).max(100_000) }),
    response: changed(ServiceView),
    example: { replicas: 6 },
  }),
  rollbackService: endpoint({
    method: 'POST',
    path: '/services/:service/rollback',
    tag: 'services',
    summary: 'Roll back a service to the last revision that served, or to a given one',
    access: 'service.operate',
    scope: 'project',
    params: ServiceParams,
    query: VersionQuery,
    body: z
      .strictObject({
        revision: z.int().nonnegative().optional(),
        /** Prefer the spec before the last change, even if that change only scaled the service, as Docker does. */
        previous: z.boolean().optional(),
      })
      .optional(),
    response: changed(ServiceView),
    example: {},
  }),
  restartService: endpoint({
    method: 'POST',
    path: '/services/:service/restart',
    tag: 'services',
    summary: 'Restart all tasks of a service according to the update policy',
    access: 'service.operate',
    scope: 'project',
    params: ServiceParams,
    query: VersionQuery,
    response: changed(ServiceView),
  }),
  pullService: endpoint({
    method: 'POST',
    path: '/services/:service/pull',
    tag: 'services',
    summary:
      'Resolve the image tag of a service in the registry, and update the service if the digest has changed',
    access: 'service.write',
    scope: 'project',
    params: ServiceParams,
    query: VersionQuery,
    response: z.object({
      ...changed(ServiceView).shape,
      /** False if the digest is unchanged, in which case the service is not updated. */
      isNewer: z.boolean(),
      /** The image in the registry, with its digest. */
      image: z.string(),
    }),
  }),
  pauseRollout: endpoint({
    method: 'POST',
    path: '/services/:service/rollout/pause',
    tag: 'services',
    summary: 'Pause an update or a rollback. A new deploy replaces the paused update',
    access: 'service.operate',
    scope: 'project',
    params: ServiceParams,
    query: VersionQuery,
    response: changed(ServiceView),
  }),
  resumeRollout: endpoint({
    method: 'POST',
    path: '/services/:service/rollout/resume',
    tag: 'services',
    summary: 'Resume a paused update and retry its failed tasks',
    access: 'service.operate',
    scope: 'project',
    params: ServiceParams,
    query: VersionQuery,
    response: changed(ServiceView),
  }),
  listServiceRevisions: endpoint({
    method: 'GET',
    path: '/services/:service/revisions',
    tag: 'services',
    summary: 'List the revisions of a service, newest first. Requires the history database',
    access: 'service.read',
    scope: 'project',
    params: ServiceParams,
    query: z.strictObject({ limit: queryInt(1, 1000).optional(), cursor: z.string().max(64).optional() }),
    response: page(ServiceRevisionView),
  }),
};
