import { z } from 'zod';

/** A node waits 10 s for its certificate, and the leader tries the URLs in order. */
export const ExternalCaUrls = z.array(z.string().max(2048)).min(1).max(3);

/** A root CA of the cluster, and the means to sign with it. */
export const ClusterCa = z.strictObject({
  certificatePem: z.string(),
  /** Empty if only an external CA has the key. */
  keyPem: z.string(),
  /** The digest in the join tokens. */
  fingerprint: z.string(),
  /** The CFSSL signing endpoints. If present, they sign all node certificates. */
  externalUrls: ExternalCaUrls.optional(),
});
export type ClusterCa = z.infer<typeof ClusterCa>;

/** The root that signs, with all keys that a rotation stores. */
export const SigningCa = z.strictObject({
  ...ClusterCa.shape,
  /** The key of `caRotation.other`, until the phase `retire`. */
  otherKeyPem: z.string().optional(),
  /** In hex. This and the next two keys are derived from `keyPem` until that changes for the first time. */
  historyKey: z.string().optional(),
  channelKey: z.string().optional(),
  consoleProxyKey: z.string().optional(),
});

/**
 * The phases of a CA rotation. Each ends when every node has confirmed it.
 *
 * - `trust`: nodes add the new root to their trusted roots. The old root still signs.
 * - `issue`: the new root signs, and nodes renew their certificates.
 * - `retire`: nodes remove the old root.
 */
const CaRotationPhase = z.enum(['trust', 'issue', 'retire']);

export const CaRotation = z.strictObject({
  phase: CaRotationPhase,
  /** Changes with every phase, so that a late confirmation does not count for the next one. */
  stepId: z.string(),
  startedAtMs: z.int(),
  /** The root that does not sign: the new one in `trust`, and the outgoing one afterwards. */
  other: ClusterCa.omit({ keyPem: true }),
  /** The rotation is returning to the root with which it started. */
  isCancelled: z.boolean().optional(),
});
export type CaRotation = z.infer<typeof CaRotation>;

/** A node's result for one phase of a CA rotation. Without `error`, the node has completed the phase. */
export const CaRotationResult = z.strictObject({ stepId: z.string(), error: z.string().optional() });
export type CaRotationResult = z.infer<typeof CaRotationResult>;
