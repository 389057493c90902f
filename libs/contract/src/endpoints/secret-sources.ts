import { z } from 'zod';

import { VaultSettings } from '@skep/model/vault';

import { endpoint } from '../schemas/endpoint.ts';

const SopsKeysView = z.strictObject({
  project: z.string(),
  /** Newest first. Encrypt files for the first one. */
  items: z.array(z.strictObject({ recipient: z.string(), createdAtMs: z.int() })),
});
export type SopsKeysView = z.infer<typeof SopsKeysView>;

const VaultView = z.strictObject({
  project: z.string(),
  /** Null if the project has no Vault server. */
  settings: VaultSettings.nullable(),
  secrets: z.array(
    z.strictObject({
      name: z.string(),
      /** `PATH#KEY`. */
      reference: z.string(),
      /** When the current value was stored. */
      changedAtMs: z.int(),
      /** Absent until this leader has checked it. */
      checkedAtMs: z.int().optional(),
      error: z.string().optional(),
      /** The services that get the current value when their running update has ended. */
      pendingServices: z.array(z.string()),
    }),
  ),
});
export type VaultView = z.infer<typeof VaultView>;

const common = { tag: 'secrets', scope: 'project' } as const;

export const secretSourceEndpoints = {
  listSopsKeys: endpoint({
    ...common,
    method: 'GET',
    path: '/sops-keys',
    summary: 'List the public age keys for which the files of a project can be encrypted with SOPS',
    access: 'secret.read',
    response: SopsKeysView,
  }),
  rotateSopsKey: endpoint({
    ...common,
    method: 'POST',
    path: '/sops-keys/rotate',
    summary: 'Add a new SOPS key to a project. The earlier keys keep working',
    access: 'project.write',
    response: SopsKeysView.extend({ rev: z.int() }),
  }),
  retireSopsKeys: endpoint({
    ...common,
    method: 'POST',
    path: '/sops-keys/retire',
    summary: 'Remove all SOPS keys of a project except the newest',
    access: 'project.write',
    response: SopsKeysView.extend({ rev: z.int() }),
  }),
  getVault: endpoint({
    ...common,
    method: 'GET',
    path: '/vault',
    summary: 'Get the Vault settings of a project, and the status of its secrets from Vault',
    access: 'secret.read',
    isAtLeader: true,
    hasLocalFallback: true,
    response: VaultView,
  }),
  setVault: endpoint({
    ...common,
    method: 'PUT',
    path: '/vault',
    summary: 'Connect a project to a Vault or OpenBao server. The credential is tested first',
    access: 'cluster.write',
    body: VaultSettings.extend({
      /** A token, or the secret ID of `appRole`. If absent, the stored one is kept, but only for the same address. */
      credential: z
        .string()
        .max(4096)
        .regex(/^[!-~]+$/, 'must be a token or a secret ID, without spaces')
        .optional(),
    }),
    response: z.strictObject({ rev: z.int(), item: VaultView }),
    example: { address: 'https://vault.example.com:8200', credential: 'hvs.example' },
  }),
  removeVault: endpoint({
    ...common,
    method: 'DELETE',
    path: '/vault',
    summary: 'Disconnect a project from Vault. Its secrets keep their values',
    access: 'cluster.write',
    response: z.strictObject({ rev: z.int() }),
  }),
  syncVault: endpoint({
    ...common,
    method: 'POST',
    path: '/vault/sync',
    summary: 'Check the secrets of a project for new values in Vault now',
    access: 'secret.write',
    response: z.strictObject({ rev: z.int(), item: VaultView }),
  }),
};
