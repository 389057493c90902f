import { roleHolds } from '@skep/contract';
import type { BuildPermissions } from '@skep/controlplane/builds';
import type { ReadTx } from '@skep/store';

import { authorize, deployerPermissionsIn } from './authorization.ts';
import type { Principal } from './principal.ts';

/** Returns the current permissions of a principal for builds. @throws SwarmError if it may not build. */
export function buildPermissionsOf(tx: ReadTx, principal: Principal, nowMs: number): BuildPermissions {
  const { role, id, userId, tokenId = '' } = authorize(tx, principal, { access: 'image.build', nowMs });
  const granted = deployerPermissionsIn(tx);
  return {
    // The owner of a token, or its name if root created it, so that a rotation keeps the cache and the tags.
    userId: tx.get('user', tx.get('apiToken', tokenId)?.ownerId ?? userId ?? '')?.id ?? id,
    isAdmin: role === 'admin',
    hasHostNetwork: role === 'admin' || granted.includes('host.network'),
    mayReplaceTags: roleHolds(role, 'image.write', granted),
  };
}
