import type { StackGitOwner } from '@skep/model';

import type { CredentialUse } from '../credentials/credential-audit.ts';
import type { ControllerPorts } from '../leadership/controller.ts';
import type { StackDeployer } from '../stacks/stack-deployer.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import type { ChangesState } from '../state/state-access.ts';
import type { AddressCheck } from './git/git-proxy.ts';
import type { GitRepository, GitSource } from './git/git-repository.ts';

export type Repository = Pick<GitRepository, 'find' | 'fetch' | 'read' | 'list' | 'hostKeys'>;

export interface GitOpsPorts<C extends Requester> extends ChangesState, ControllerPorts {
  readonly stacks: StackDeployer<C>;
  /** Resolves after a quorum has confirmed the current leader (ReadIndex). */
  confirmLeadership(): Promise<void>;
  /** Opens a remote repository for the duration of `work`. */
  withRepository<T>(
    source: GitSource,
    signal: AbortSignal,
    work: (repository: Repository) => Promise<T>,
  ): Promise<T>;
  /** Returns the caller of an automatic deploy, which has the current permissions of the owner. */
  callerFor(owner: StackGitOwner): C;
  /** Returns undefined if any address is allowed. @throws SwarmError if the caller may no longer deploy. */
  addressCheck(caller: C, owner: StackGitOwner | undefined): AddressCheck | undefined;
  readonly audit: {
    recordCredentialUse(caller: C, use: CredentialUse): Promise<void>;
    /** May omit the entry of a repeated use. */
    recordRepeatedCredentialUse(use: CredentialUse, caller: C): Promise<void>;
  };
}
