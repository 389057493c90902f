import { SwarmError, unwrap } from '@skep/kernel';
import { DEFAULT_PROJECT, type Secret, type StackGit, type StackGitOwner } from '@skep/model';
import { qualifyReference } from '@skep/orchestrator/features/references/project-names';
import { projectState } from '@skep/store';

import type { Requester } from '../stacks/stack-ports.ts';
import { parseGitAddress, type GitAddress } from './git-address.ts';
import { checkSecretHost, readCredentials } from './git-credentials.ts';
import { checkRef } from './git-names.ts';
import type { GitSource } from './git/git-repository.ts';
import type { GitOpsPorts } from './gitops-ports.ts';

export type GitAccessPorts<C extends Requester> = Pick<GitOpsPorts<C>, 'view' | 'addressCheck' | 'audit'>;

interface GitRequest<C, T> {
  readonly location: Pick<StackGit, 'address' | 'ref' | 'secret' | 'hostKeys'>;
  readonly caller: C;
  /** The user who configured the address, if that is not the caller. */
  readonly owner: StackGitOwner | undefined;
  /** For the audit log, such as `deploy stack shop`. */
  readonly purpose: string;
  /** Whether repeats of this use may share an audit entry. The result is undefined after a failure. */
  readonly isRoutine: (result: T | undefined) => boolean;
}

/** Validates the location of a repository, runs `work` with its credentials, and audits their use. */
export async function withGitSource<C extends Requester, T>(
  ports: GitAccessPorts<C>,
  { location, caller, owner, purpose, isRoutine }: GitRequest<C, T>,
  work: (source: GitSource) => Promise<T>,
): Promise<T> {
  const address = unwrap(parseGitAddress(location.address));
  if (location.ref !== undefined) {
    unwrap(checkRef(location.ref));
  }
  const source = { address, hostKeys: location.hostKeys, checkAddress: ports.addressCheck(caller, owner) };
  const name = location.secret;
  if (name === undefined) {
    return work(source);
  }
  const secret = secretOf(ports, name, address, (owner ?? caller.principal)?.project);
  const credentials = unwrap(readCredentials(name, secret.data, address));
  const use = {
    target: { kind: 'secret', id: secret.id, name: secret.spec.name },
    sentTo: `${address.host} (${address.url}) to ${purpose}`,
  };
  const audit = (result: T | undefined, error?: unknown): Promise<void> =>
    isRoutine(result)
      ? ports.audit.recordRepeatedCredentialUse({ ...use, error }, caller)
      : ports.audit.recordCredentialUse(caller, { ...use, error });
  try {
    const result = await work({ ...source, secret: name, credentials });
    await audit(result);
    return result;
  } catch (error) {
    await audit(undefined, error);
    throw error;
  }
}

function secretOf(
  ports: Pick<GitAccessPorts<Requester>, 'view'>,
  secret: string,
  address: GitAddress,
  project = DEFAULT_PROJECT,
): Secret {
  const found = ports.view((tx) =>
    projectState(tx, project).byName(
      'secret',
      qualifyReference(tx, project, { kind: 'secret', ref: secret }),
    ),
  );
  if (found === undefined) {
    const message = `secret ${secret} with the credentials for ${address.host} not found; create it with "swarm secret create ${secret} FILE"`;
    const fields = [{ path: 'secret', code: 'not_found', message: 'does not exist' }];
    throw new SwarmError('failed_precondition', message, { fields });
  }
  unwrap(checkSecretHost(found.spec, address));
  return found;
}
