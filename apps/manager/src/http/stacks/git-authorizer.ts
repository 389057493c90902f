import type { StackGitOwner } from '@skep/model';

import { localPrincipal, type Principal } from '../../access/principal.ts';
import type { Caller } from '../../request/request-context.ts';

/** Whoever sets a stack up to follow git, as the stack remembers them. */
export function ownerOf({ kind, id, name, userId, tokenId }: Principal): StackGitOwner {
  const own = kind === 'token' ? tokenId : userId;
  return {
    kind: kind === 'duty' ? 'user' : kind,
    ...(kind === 'local' || own === undefined ? {} : { id: own }),
    actor: id,
    name,
  };
}

/** Somebody for whom this manager deploys: with the rights that they have then. */
export function callerFor(owner: StackGitOwner, hostname: string, requestId: string): Caller {
  const { kind, id, actor, name } = owner;
  const from = { from: hostname, via: 'system' } as const;
  const own = kind === 'token' ? { tokenId: id ?? '' } : { userId: id ?? '' };
  const principal: Principal =
    kind === 'local'
      ? { ...localPrincipal(hostname, undefined), id: actor, name, ...from }
      : { kind: kind === 'user' ? 'duty' : 'token', id: actor, name, role: 'viewer', ...own, ...from };
  return { principal, actor: { name: actor, ...from }, requestId, access: 'stack.write' };
}
