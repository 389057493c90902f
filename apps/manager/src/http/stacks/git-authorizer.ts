import type { ControlPlane } from '@skep/controlplane';
import { isMetadataAddress } from '@skep/controlplane';
import { invalidField, type AddressCheck } from '@skep/controlplane/gitops';
import { isLoopbackHost, unwrap } from '@skep/kernel';
import { DEFAULT_PROJECT, type StackGitOwner } from '@skep/model';

import { authorize, inProject } from '../../access/authorization.ts';
import { loopbackDeniedError, mayReachLoopback } from '../../access/loopback.ts';
import { localPrincipal, type Principal } from '../../access/principal.ts';
import type { Caller } from '../../request/request-context.ts';

/** Returns the owner record of the principal that connects a stack to Git. */
export function ownerOf({ kind, id, name, userId, tokenId, project }: Principal): StackGitOwner {
  const ownerId = kind === 'token' ? tokenId : userId;
  return {
    kind: kind === 'duty' ? 'user' : kind,
    ...(kind === 'local' || ownerId === undefined ? {} : { id: ownerId }),
    actor: id,
    name,
    ...(project === undefined ? {} : { project }),
  };
}

/** Returns the caller on whose behalf the manager deploys. Its permissions are evaluated at each deployment. */
export function callerFor(owner: StackGitOwner, hostname: string, requestId: string): Caller {
  const { kind, id, actor, name } = owner;
  const from = { from: hostname, via: 'system' } as const;
  const identity = kind === 'token' ? { tokenId: id ?? '' } : { userId: id ?? '' };
  const principal: Principal =
    kind === 'local'
      ? { ...localPrincipal(hostname, undefined), id: actor, name, ...from }
      : { kind: kind === 'user' ? 'duty' : 'token', id: actor, name, role: 'viewer', ...identity, ...from };
  return {
    principal: inProject(principal, owner.project ?? DEFAULT_PROJECT),
    actor: { name: actor, ...from },
    requestId,
    access: 'stack.write',
  };
}

/** Returns undefined if any address is allowed. @throws SwarmError if the caller may no longer deploy. */
export function addressCheck(
  controlPlane: ControlPlane,
  { principal, requestId }: Caller,
  owner: StackGitOwner | undefined,
  nowMs: number,
): AddressCheck | undefined {
  const ownerPrincipal =
    owner === undefined ? principal : callerFor(owner, principal.from, requestId).principal;
  const isAllowed = controlPlane.view((tx) => {
    authorize(tx, principal, { access: 'stack.write', nowMs });
    return [principal, ownerPrincipal].some((each) => mayReachLoopback(tx, each, nowMs));
  });
  if (isAllowed) {
    return undefined;
  }
  return (host, address) => {
    if (isLoopbackHost(address)) {
      throw controlPlane.view((tx) => loopbackDeniedError(tx, `the git server ${host}`, 'address'));
    }
    if (isMetadataAddress(address)) {
      unwrap(invalidField('address', `the git server ${host} has the address of a cloud metadata service`));
    }
  };
}
