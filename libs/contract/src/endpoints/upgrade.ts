import { z } from 'zod';

import { PackageDigest, Upgrade, UpgradeNode, UpgradePackage } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';

/** The package bytes per request, before base64 encoding. */
export const UPLOAD_PART_BYTES = 2 * 1024 * 1024;

/** The state of an upload to the leader. */
const PackageUpload = z.object({
  /** The offset of the next part. */
  receivedBytes: z.int().nonnegative(),
  /** The package's metadata, once the upload is complete. */
  package: UpgradePackage.optional(),
});

const Packages = z.array(PackageDigest).min(1).max(8);

export const UpgradePlanView = z.object({
  /** In upgrade order. */
  nodes: z.array(
    z.object({
      nodeId: z.string(),
      name: z.string(),
      version: z.string(),
      /** Absent if the node already runs that version. */
      package: UpgradePackage.optional(),
    }),
  ),
  /** Nodes that cannot be upgraded. */
  missing: z.array(z.object({ nodeId: z.string(), name: z.string(), reason: z.string() })),
  /** The reasons why the upgrade cannot start. */
  blockers: z.array(z.string()),
});
export type UpgradePlanView = z.infer<typeof UpgradePlanView>;

export const UpgradeView = z.object({
  ...Upgrade.omit({ nodes: true, leftOut: true, version: true, decisions: true, id: true }).shape,
  nodes: z.array(
    z.object({
      ...UpgradeNode.omit({ taskIds: true }).shape,
      name: z.string(),
      /** The version that the node currently runs. */
      version: z.string(),
      targetVersion: z.string(),
    }),
  ),
  skipped: z.array(z.object({ nodeId: z.string(), name: z.string(), reason: z.string() })),
});
export type UpgradeView = z.infer<typeof UpgradeView>;

const UpgradeResponse = z.object({ rev: z.int(), item: UpgradeView });

export const upgradeEndpoints = {
  getUpgrade: endpoint({
    method: 'GET',
    path: '/upgrade',
    tag: 'upgrade',
    summary: 'Get the latest cluster upgrade and the progress of each node',
    access: 'cluster.read',
    scope: 'cluster',
    response: z.object({
      rev: z.int(),
      /** Absent if there has been no upgrade. */
      item: UpgradeView.optional(),
    }),
  }),
  uploadUpgradePackage: endpoint({
    method: 'PUT',
    path: '/upgrade/packages/:digest',
    tag: 'upgrade',
    summary: 'Upload a package to the leader in chunks. `digest` is the SHA-256 of the complete file',
    access: 'cluster.write',
    scope: 'cluster',
    isAtLeader: true,
    params: z.strictObject({ digest: PackageDigest }),
    body: z.strictObject({
      sizeBytes: z
        .int()
        .min(1)
        .max(2 * 1024 ** 3),
      offset: z.int().nonnegative(),
      data: z.base64().max(Math.ceil(UPLOAD_PART_BYTES / 3) * 4),
    }),
    response: PackageUpload,
    example: { sizeBytes: 78_643_200, offset: 0, data: 'ITxhcmNoPgo=' },
  }),
  planUpgrade: endpoint({
    method: 'POST',
    path: '/upgrade/plan',
    tag: 'upgrade',
    summary: 'Plan an upgrade and list its blockers, without changing anything',
    access: 'cluster.write',
    scope: 'cluster',
    isAtLeader: true,
    body: z.strictObject({ packages: Packages }),
    response: UpgradePlanView,
    example: { packages: ['a'.repeat(64)] },
  }),
  beginUpgrade: endpoint({
    method: 'POST',
    path: '/upgrade',
    tag: 'upgrade',
    summary: 'Start a rolling upgrade, with the leader last. Replaces a paused upgrade',
    access: 'cluster.write',
    scope: 'cluster',
    isAtLeader: true,
    status: 201,
    body: z.strictObject({
      packages: Packages,
      /** The number of workers to upgrade concurrently. Managers are upgraded one at a time. */
      parallel: z.int().min(1).max(100).default(1),
      /** How long a node must stay healthy before the next one starts. */
      monitorMs: z.int().min(0).max(3_600_000).default(10_000),
      /** The timeout of one step on a node, after which the upgrade pauses. */
      timeoutMs: z.int().min(10_000).max(86_400_000).default(300_000),
      /** Skips the nodes that cannot be upgraded. */
      skipMissing: z.boolean().default(false),
    }),
    response: UpgradeResponse,
    example: { packages: ['a'.repeat(64)], parallel: 2 },
  }),
  resumeUpgrade: endpoint({
    method: 'POST',
    path: '/upgrade/resume',
    tag: 'upgrade',
    summary: 'Resume a paused upgrade and retry the failed steps',
    access: 'cluster.write',
    scope: 'cluster',
    isAtLeader: true,
    response: UpgradeResponse,
  }),
  cancelUpgrade: endpoint({
    method: 'POST',
    path: '/upgrade/cancel',
    tag: 'upgrade',
    summary: 'Cancel the upgrade. Each node keeps the version that it runs',
    access: 'cluster.write',
    scope: 'cluster',
    isAtLeader: true,
    response: UpgradeResponse,
  }),
};
