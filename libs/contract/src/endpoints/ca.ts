import { z } from 'zod';

import { CERTIFICATE_BYTES_MAX, ExternalCaUrls } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { CaRotationView, RootCaView } from '../schemas/views.ts';

const Pem = z.string().min(1).max(CERTIFICATE_BYTES_MAX);

/** The root CA of the cluster, and the progress of a rotation. */
export const CaStatusView = z.strictObject({
  /** The root that signs node certificates now. */
  root: RootCaView,
  rotation: z
    .strictObject({
      ...CaRotationView.omit({ stepId: true }).shape,
      /** The progress of each node in the current phase. */
      nodes: z.array(
        z.strictObject({
          id: z.string(),
          name: z.string(),
          state: z.enum(['done', 'pending', 'offline', 'failed']),
          error: z.string().optional(),
        }),
      ),
    })
    .optional(),
});
export type CaStatusView = z.infer<typeof CaStatusView>;

export const caEndpoints = {
  getCaStatus: endpoint({
    method: 'GET',
    path: '/cluster/ca',
    tag: 'cluster',
    summary: 'Get the root CA of the cluster and, during a rotation, the progress of each node',
    access: 'cluster.read',
    scope: 'cluster',
    response: CaStatusView,
  }),
  rotateCa: endpoint({
    method: 'POST',
    path: '/cluster/ca/rotate',
    tag: 'cluster',
    summary:
      'Start a rotation of the root CA: to a generated root, or to `certificatePem` with `keyPem` or the CFSSL endpoints `externalUrls`. With the current certificate, only the key and the endpoints change',
    access: 'cluster.write',
    scope: 'cluster',
    body: z.strictObject({
      certificatePem: Pem.optional(),
      keyPem: Pem.optional(),
      externalUrls: ExternalCaUrls.optional(),
    }),
    response: CaStatusView,
    example: {},
  }),
  cancelCaRotation: endpoint({
    method: 'POST',
    path: '/cluster/ca/cancel',
    tag: 'cluster',
    summary: 'Cancel the CA rotation, and return all nodes to the original root',
    access: 'cluster.write',
    scope: 'cluster',
    response: CaStatusView,
  }),
  resumeCaRotation: endpoint({
    method: 'POST',
    path: '/cluster/ca/resume',
    tag: 'cluster',
    summary: 'Undo the cancellation of the CA rotation, and continue to the new root',
    access: 'cluster.write',
    scope: 'cluster',
    response: CaStatusView,
  }),
};
