import { roleHolds } from '@skep/contract';
import type { BuildPermissions } from '@skep/controlplane/builds';
import { DEFAULT_PROJECT, qualifiedName } from '@skep/model';
import { invalidField } from '@skep/orchestrator/control/env';
import { projectOf, type ReadTx } from '@skep/store';

import { authorize, grantsOf, hostPermissionsOf } from './authorization.ts';
import type { Principal } from './principal.ts';

/** Returns the current permissions of a principal for builds. @throws SwarmError if it may not build. */
export function buildPermissionsOf(tx: ReadTx, principal: Principal, nowMs: number): BuildPermissions {
  const { role, id, userId, tokenId = '' } = authorize(tx, principal, { access: 'image.build', nowMs });
  const granted = hostPermissionsOf(tx, principal) ?? [];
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
  readonly tags: readonly string[];
}

/** Returns the name whose prefix is the project of a build. */
export const ownerOfBuild = ({ stack, tags }: BuildNames): string => stack ?? tags[0] ?? '';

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
  const foreign = build.tags.find((tag) => ![DEFAULT_PROJECT, project].includes(projectOf(tx, tag)));
  if (foreign !== undefined) {
    throw invalidField('tags', `the tag ${foreign} has the prefix of another project; use another tag`);
  }
  if (owner !== project) {
    const example = qualifiedName(project, 'app:1');
    throw invalidField(
      'tags',
      `an image of project ${project} needs a stack, or a first tag with its prefix, such as ${example}`,
    );
  }
  return project;
}
