// The SOPS keys of projects, and the secrets that follow a value in Vault.
import { SwarmError, defined } from '@skep/kernel';
import { STACK_LABEL, type Secret, type Service, type SopsKey } from '@skep/model';
import { settingValue } from '@skep/model/settings';
import { VAULT_LABEL, type VaultConnection } from '@skep/model/vault';
import { projectOf, servicesReferencing, type ReadTx, type WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { requireProject, updateProject } from '../../core/commands/find-project.ts';
import { liveTasksUsing, originalNameOf } from '../../core/commands/payload-versions.ts';
import { holderOf } from '../../core/commands/stack-hold.ts';
import { runsOnce } from '../../core/revisions/revisions.ts';
import { isBusy } from '../redeploy/redeploy.ts';
import { isRetained } from '../references/retained-objects.ts';
import { updateService } from '../services/service.ts';
import { rotatePayload, servicesOnOldVersions, withNewestVersion } from './rotate-payload.ts';

const SOPS_KEYS_MAX = 5;
/** Per Raft entry. */
const REMOVALS_MAX = 16;

/** Returns the keys of a project, newest first. Until its first rotation, it has one key without a salt. */
export function sopsKeysOf(tx: ReadTx, project: string): readonly SopsKey[] {
  const { sopsKeys, createdAtMs } = requireProject(tx, project);
  return sopsKeys ?? [{ salt: '', createdAtMs: Math.max(createdAtMs, tx.cluster()?.createdAtMs ?? 0) }];
}

/** Adds a key. The earlier ones keep decrypting until they are retired. */
export function rotateSopsKey(tx: WriteTx, project: string, salt: string): void {
  const keys = sopsKeysOf(tx, project);
  if (keys.length >= SOPS_KEYS_MAX) {
    throw new SwarmError(
      'failed_precondition',
      `project ${project} has ${String(SOPS_KEYS_MAX)} SOPS keys; encrypt your files for the newest one, and run "swarm sops retire"`,
    );
  }
  updateProject(tx, project, { sopsKeys: [{ salt, createdAtMs: tx.nowMs }, ...keys] });
}

/** Removes all keys except the newest. */
export function retireSopsKeys(tx: WriteTx, project: string): void {
  const keys = sopsKeysOf(tx, project);
  if (keys.length === 1) {
    throw new SwarmError(
      'failed_precondition',
      `project ${project} has only one SOPS key; first run "swarm sops rotate"`,
    );
  }
  updateProject(tx, project, { sopsKeys: keys.slice(0, 1) });
}

/** Sets or removes the Vault connection of a project. Its secrets keep their values. */
export function setVault(tx: WriteTx, project: string, vault: VaultConnection | undefined): void {
  updateProject(tx, project, { vault });
}

export interface VaultSecret {
  readonly secret: Secret;
  readonly project: string;
  readonly path: string;
  readonly key: string;
}

/** Returns the current versions of the secrets that follow a value in Vault. */
export function vaultSecrets(tx: ReadTx): VaultSecret[] {
  return tx.list('secret').flatMap((secret) => {
    const { labels, name } = secret.spec;
    const reference = labels?.[VAULT_LABEL] === undefined ? undefined : settingValue(labels, VAULT_LABEL);
    return reference === undefined || originalNameOf(secret) !== undefined
      ? []
      : { secret, project: projectOf(tx, name), ...reference };
  });
}

/** Returns the services that follow a secret. An update would run a job or a one-shot service again. */
export function followersOf(tx: ReadTx, secret: Secret): Service[] {
  const project = projectOf(tx, secret.spec.name);
  return [
    ...new Set([
      ...servicesReferencing(tx, 'secret', secret.id),
      ...servicesOnOldVersions(tx, 'secret', secret),
    ]),
  ].filter(
    (service) =>
      projectOf(tx, service.spec.name) === project &&
      service.pendingDelete !== true &&
      (service.schedule !== undefined || !runsOnce(tx, service)),
  );
}

/**
 * Stores a new value from Vault, and marks the services that must get it. {@link updateFollower} updates them, so a
 * new leader completes the change, and a service that rolls back is not updated again.
 */
export function storeVaultValue(tx: WriteTx, secret: Secret, data: Uint8Array, env: ControlEnv): Secret {
  const pendingServiceIds = followersOf(tx, secret).map(({ id }) => id);
  removeUnusedVersions(tx, secret);
  const { payload } = rotatePayload(
    tx,
    'secret',
    { ref: secret.id, data, services: [], isFromVault: true },
    env,
  );
  tx.patch('secret', secret.id, { pendingServiceIds: undefined });
  return pendingServiceIds.length === 0 ? payload : tx.patch('secret', payload.id, { pendingServiceIds });
}

function removeUnusedVersions(tx: WriteTx, { spec }: Secret): void {
  const isUnused = ({ id }: Secret): boolean =>
    !isRetained(tx, id) &&
    servicesReferencing(tx, 'secret', id).length === 0 &&
    liveTasksUsing(tx, 'secret', id).length === 0;
  const versions = tx.list('secret').filter((each) => originalNameOf(each) === spec.name);
  for (const { id, version } of versions.filter(isUnused).slice(0, REMOVALS_MAX)) {
    tx.remove('secret', id, { version });
  }
}

/** A service waits during an update, and during a restore or move of its stack. */
function mustWait(tx: ReadTx, service: Service | undefined): boolean {
  return (
    service !== undefined &&
    (isBusy(tx, service) || holderOf(tx, service.spec.labels?.[STACK_LABEL]) !== undefined)
  );
}

/** Returns the IDs of the services for which {@link updateFollower} is due. */
export function dueFollowers(tx: ReadTx, project: string): string[] {
  const ids = vaultSecrets(tx).flatMap((each) =>
    each.project === project ? (each.secret.pendingServiceIds ?? []) : [],
  );
  return [...new Set(ids)].filter((id) => !mustWait(tx, tx.get('service', id)));
}

export interface FollowerUpdate {
  readonly before: Service;
  readonly after: Service;
  readonly secretNames: readonly string[];
}

/**
 * Gives a service all its pending values in one update, because a user name and its password must change together.
 * Returns undefined if it must wait, or no longer needs them.
 */
export function updateFollower(tx: WriteTx, serviceId: string): FollowerUpdate | undefined {
  const before = tx.get('service', serviceId);
  if (mustWait(tx, before)) {
    return undefined;
  }
  const pending = vaultSecrets(tx).flatMap(({ secret }) =>
    secret.pendingServiceIds?.includes(serviceId) === true ? secret : [],
  );
  for (const secret of pending) {
    const rest = secret.pendingServiceIds?.filter((id) => id !== serviceId) ?? [];
    tx.update(
      'secret',
      defined<Secret>({ ...secret, pendingServiceIds: rest.length === 0 ? undefined : rest }),
    );
  }
  const outdated = pending.filter((secret) =>
    servicesOnOldVersions(tx, 'secret', secret).some(({ id }) => id === serviceId),
  );
  if (before === undefined || before.pendingDelete === true || outdated.length === 0) {
    return undefined;
  }
  const spec = outdated.reduce(
    (each, secret) => withNewestVersion(tx, each, 'secret', secret) ?? each,
    before.spec,
  );
  const after = updateService(tx, { service: serviceId, spec });
  return { before, after, secretNames: outdated.map((secret) => secret.spec.name) };
}
