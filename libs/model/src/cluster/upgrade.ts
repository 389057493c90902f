import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';

/** The engine label with a host's upgrade method. Absent if the cluster cannot upgrade the host. */
export const UPGRADE_LABEL = 'skep.upgrade';

/** The installation method. `command` is a custom installer on the host, which accepts both kinds of package. */
export const UpgradeMethod = z.enum(['deb', 'tar', 'command']);
export type UpgradeMethod = z.infer<typeof UpgradeMethod>;

export const PackageDigest = z.string().regex(/^[0-9a-f]{64}$/, 'must be 64 hexadecimal digits');

/** The metadata of a Skep package, read from its contents. */
export const UpgradePackage = z.strictObject({
  /** SHA-256 of the file. */
  digest: PackageDigest,
  sizeBytes: z.int().positive(),
  kind: z.enum(['deb', 'tar']),
  architecture: z.enum(['amd64', 'arm64']),
  version: z.string().min(1).max(200),
});
export type UpgradePackage = z.infer<typeof UpgradePackage>;

/**
 * A node's upgrade progress. The node is unchanged before `installing`. In `watching`, it runs the new version and its
 * health is monitored.
 */
export const UpgradeStep = z.enum(['waiting', 'fetching', 'ready', 'installing', 'watching', 'done']);
export type UpgradeStep = z.infer<typeof UpgradeStep>;

export const UpgradeNode = z.strictObject({
  nodeId: z.string(),
  package: PackageDigest,
  step: UpgradeStep,
  sinceMs: z.int().nonnegative(),
  /** The number of installations started. Each order carries its number, so that it runs only once. */
  attempt: z.int().nonnegative(),
  /** The tasks that were running when the installation started. They must keep running. */
  taskIds: z.array(z.string()).optional(),
  /** Why the upgrade stopped at this node. */
  failure: z.string().optional(),
});
export type UpgradeNode = z.infer<typeof UpgradeNode>;

export const UpgradeState = z.enum(['running', 'paused', 'done', 'cancelled']);
export type UpgradeState = z.infer<typeof UpgradeState>;

/** A cluster upgrade, or its undoing. Each change replaces the object, and `run` identifies the upgrade across replacements. */
export const Upgrade = z.strictObject({
  ...objectMetaShape,
  run: z.string(),
  /** The number of user actions on it. If two objects are written concurrently, the higher count wins. */
  decisions: z.int().nonnegative(),
  state: UpgradeState,
  startedAtMs: z.int().nonnegative(),
  packages: z.array(UpgradePackage).min(1).max(8),
  /** The number of workers that are upgraded concurrently. */
  parallel: z.int().positive(),
  /** How long a node must be healthy before the next one starts. */
  monitorMs: z.int().nonnegative(),
  /** The timeout of each step on a node. */
  timeoutMs: z.int().positive(),
  nodes: z.array(UpgradeNode),
  /** The nodes that are skipped. */
  leftOut: z.array(z.strictObject({ nodeId: z.string(), reason: z.string() })),
});
export type Upgrade = z.infer<typeof Upgrade>;

/** A node's upgrade status. The schema ignores unknown fields, for forward compatibility. */
export const UpgradeReport = z.object({
  /** The packages that the node has downloaded completely and can install. */
  holds: z.array(PackageDigest).max(16),
  /** Why a package cannot be downloaded or installed on the node. */
  problem: z.object({ digest: PackageDigest, message: z.string().max(4_000) }).optional(),
  /** The last installation that was ordered. */
  installation: z
    .object({
      run: z.string(),
      attempt: z.int(),
      /** Absent while the installer runs, and if it was interrupted. */
      exitCode: z.int().optional(),
      /** True if the installer's process exists. */
      isRunning: z.boolean().optional(),
      /** The end of the installer's output. */
      words: z.string().max(4_000),
    })
    .optional(),
});
export type UpgradeReport = z.infer<typeof UpgradeReport>;

/** The leader's next instruction for a node. */
export const UpgradeOrder = z.discriminatedUnion('do', [
  z.object({ do: z.literal('wait') }),
  z.object({ do: z.literal('fetch'), package: UpgradePackage }),
  z.object({ do: z.literal('install'), package: UpgradePackage, run: z.string(), attempt: z.int() }),
  /** The node has nothing left to do, and can delete its packages. */
  z.object({ do: z.literal('end') }),
]);
export type UpgradeOrder = z.infer<typeof UpgradeOrder>;

/** Compares versions, allowing for dpkg's `1.2.3~rc.1` notation of `1.2.3-rc.1`. */
export function isSameVersion(a: string, b: string): boolean {
  const normalize = (version: string): string => version.replace(/[~-]/g, '.');
  return normalize(a) === normalize(b);
}
