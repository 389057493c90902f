import { roleHolds } from '@skep/contract';
import type { BuildPermissions } from '@skep/controlplane/builds';
import { DEFAULT_PROJECT, isForeignImage, localImageNameOf, projectPrefix } from '@skep/model';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import { imageScopeOf, projectOf, type ReadTx } from '@skep/store';

import { authorize, grantsOf, hostPermissionsOf } from './authorization.ts';
import type { Principal } from './principal.ts';

/** Returns the current permissions of a principal for builds. @throws SwarmError if it may not build. */
export function buildPermissionsOf(tx: ReadTx, principal: Principal, nowMs: number): BuildPermissions {
  const { role, id, userId, tokenId = '' } = authorize(tx, principal, { access: 'image.build', nowMs });
  const granted = hostPermissionsOf(tx, principal);
  return {
    // The owner of a token, or its name if root created it, so that a rotation keeps the cache and the tags.
    userId: tx.get('user', tx.get('apiToken', tokenId)?.ownerId ?? userId ?? '')?.id ?? id,
    isAdmin: role === 'admin',
    hasHostNetwork: role === 'admin' || granted.includes('host.network'),
    mayReplaceTags: roleHolds(role, 'image.write', granted),
  };
}

interface BuildNames {
  readonly stack?: string | undefined;
  readonly project?: string | undefined;
  readonly tags: readonly string[];
}

/** Returns the name whose prefix is the project of a build. */
export const ownerOfBuild = ({ stack, project, tags }: BuildNames): string =>
  stack ?? (project === undefined ? localImageNameOf(tags[0] ?? '') : projectPrefix(project));

/**
 * Returns the project of a new build. An administrator who selects no project can build for any.
 * @throws SwarmError `invalid_argument` if its names are not those of the caller's project or stack.
 */
export function projectOfBuild(tx: ReadTx, principal: Principal, build: BuildNames): string {
  const { stack, clusterRole } = grantsOf(tx, principal);
  const owner = projectOf(tx, ownerOfBuild(build));
  const project = principal.project ?? (clusterRole === 'admin' ? owner : DEFAULT_PROJECT);
  if (stack !== undefined && build.stack !== stack) {
    throw invalidField('stack', `the token ${principal.name} can build only for stack ${stack}`);
  }
  if (build.stack !== undefined && owner !== project) {
    throw invalidField('stack', `stack ${build.stack} is outside project ${project}; select its project`);
  }
  const scope = imageScopeOf(tx, project);
  const foreign = build.tags.find((tag) => isForeignImage(scope, tag));
  if (foreign !== undefined) {
    throw invalidField('tags', `the tag ${foreign} has the prefix of another project; use another tag`);
  }
  return project;
}
