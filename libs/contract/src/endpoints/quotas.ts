import { z } from 'zod';

import { ProjectName, ProjectQuota, QuotaUsage, QuotaViolation } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';

const QuotaView = z.strictObject({
  project: z.string(),
  /** Empty if the project has no quota. */
  quota: ProjectQuota,
  /** Changes with the quota. Pass it to `setProjectQuota`, so that a concurrent change is not overwritten. */
  etag: z.string(),
  usage: QuotaUsage,
  /** The first 100 ways in which the project exceeds its quota now. */
  violations: z.array(QuotaViolation),
});
export type QuotaView = z.infer<typeof QuotaView>;

const params = z.strictObject({ project: ProjectName });

export const quotaEndpoints = {
  getProjectQuota: endpoint({
    method: 'GET',
    path: '/projects/:project/quota',
    tag: 'cluster',
    summary: 'Get the quota of a project, its usage and its violations',
    access: 'service.read',
    scope: 'project',
    params,
    response: QuotaView,
  }),
  setProjectQuota: endpoint({
    method: 'PUT',
    path: '/projects/:project/quota',
    tag: 'cluster',
    summary: 'Replace the quota of a project. An empty quota removes it. Running tasks are not stopped',
    access: 'cluster.write',
    scope: 'project',
    params,
    body: z.strictObject({ quota: ProjectQuota, etag: z.string().max(64).optional() }),
    response: z.strictObject({ rev: z.int(), item: QuotaView }),
  }),
};
