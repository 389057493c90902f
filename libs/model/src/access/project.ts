import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';
import { ProjectName, RoleName } from '../base/slug-names.ts';
import { ProjectQuota } from './quota.ts';
import { VaultConnection } from './vault.ts';

export const BindingKind = z.enum(['user', 'group', 'token']);
export type BindingKind = z.infer<typeof BindingKind>;

/** Gives a subject a role in one project. A subject has at most one binding per project. */
export const RoleBinding = z.strictObject({
  kind: BindingKind,
  /** The ID of a user or token, so that a new one with the same name inherits nothing, or the name of a group. */
  subject: z.string(),
  role: RoleName,
});
export type RoleBinding = z.infer<typeof RoleBinding>;

/** A named set of permissions that can be bound in any project. */
export const CustomRole = z.strictObject({
  name: RoleName,
  description: z.string().optional(),
  permissions: z.array(z.string()),
});
export type CustomRole = z.infer<typeof CustomRole>;

export const SharedKind = z.enum(['network', 'secret', 'config']);
export type SharedKind = z.infer<typeof SharedKind>;

/** Lets the services of other projects use an object. */
export const Share = z.strictObject({
  kind: SharedKind,
  /** The qualified name, so that the share outlives a rotation. */
  name: z.string(),
  projects: z.array(ProjectName),
});
export type Share = z.infer<typeof Share>;

/** An age key for SOPS. The managers derive it from the salt and a key of the cluster. */
const SopsKey = z.strictObject({ salt: z.string(), createdAtMs: z.int() });
export type SopsKey = z.infer<typeof SopsKey>;

/**
 * A project owns every object whose name has its prefix. Its ID is its name. The default project has an object only
 * after its first change.
 */
export const Project = z.strictObject({
  ...objectMetaShape,
  name: ProjectName,
  description: z.string().optional(),
  bindings: z.array(RoleBinding).optional(),
  shares: z.array(Share).optional(),
  quota: ProjectQuota.optional(),
  /** Newest first. Absent until the first rotation. */
  sopsKeys: z.array(SopsKey).optional(),
  vault: VaultConnection.optional(),
  /** The repositories to which a registry has confirmed the project's access, newest first. See `accessKeyOf`. */
  imageAccess: z.array(z.string()).optional(),
  /** Counts the changes that the quota has admitted. Two concurrent ones conflict on it. */
  admissions: z.int().optional(),
  /** A removed project keeps its prefix. Otherwise its logs and backups would pass to the default project. */
  isRemoved: z.literal(true).optional(),
});
export type Project = z.infer<typeof Project>;
