import { z } from 'zod';

import { StagedUpdate } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref, Version, changed } from '../schemas/query.ts';
import { ServiceView } from '../schemas/views.ts';

const RevisionTraffic = z.strictObject({
  responses: z.int(),
  /** The responses with a status from 500 on. */
  errors: z.int(),
  latencyP95Ms: z.number().optional(),
});

const StagedUpdateView = z.strictObject({
  ...StagedUpdate.omit({ firstVersion: true, liveVersion: true }).shape,
  /** The shares of all steps, in percent. The last one is the switch. */
  steps: z.array(z.int()),
  testDomain: z.string().optional(),
  /** The tasks of the new revision that are ready, and how many the step needs. */
  tasks: z.strictObject({ ready: z.int(), desired: z.int() }),
  /** What the leader has measured at the current weight. Present while a canary gets requests. */
  analysis: z
    .strictObject({
      remainingMs: z.int(),
      minRequests: z.int(),
      lastGood: RevisionTraffic,
      canary: RevisionTraffic,
    })
    .optional(),
});
export type StagedUpdateView = z.infer<typeof StagedUpdateView>;

const common = { tag: 'services', scope: 'project', params: z.strictObject({ service: Ref }) } as const;

export const stagedUpdateEndpoints = {
  getRollout: endpoint({
    ...common,
    method: 'GET',
    path: '/services/:service/rollout',
    summary: 'Get the progress of a canary or blue-green update, and the traffic of both revisions',
    access: 'service.read',
    isAtLeader: true,
    response: z.strictObject({
      /** Null if no such update is in progress, and no old tasks are kept. */
      stage: StagedUpdateView.nullable(),
    }),
  }),
  promoteRollout: endpoint({
    ...common,
    method: 'POST',
    path: '/services/:service/rollout/promote',
    summary: 'Switch all traffic to the new revision once all its tasks are ready. To abort, roll back',
    access: 'service.operate',
    query: z.strictObject({ version: Version.optional() }),
    response: changed(ServiceView),
  }),
  wakeService: endpoint({
    ...common,
    method: 'POST',
    path: '/services/:service/wake',
    summary: 'Wake a sleeping service, and the others of its stack',
    access: 'service.operate',
    response: changed(ServiceView),
  }),
};
