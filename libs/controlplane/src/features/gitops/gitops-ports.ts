import type { BuildEvent } from '@skep/contract';
import type { AddressCheck } from '@skep/io/git-proxy';
import type { StackGitBuild, StackGitOwner } from '@skep/model';

import type { CredentialUse } from '../../cluster/credentials/credential-audit.ts';
import type { ControllerPorts } from '../../consensus/leadership/controller.ts';
import type { ChangesState } from '../../consensus/state/state-access.ts';
import type { StackDeployer } from '../stacks/stack-deployer.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import type { BuildInput, GitContexts } from './git/git-contexts.ts';
import type { GitRepository, GitSource } from './git/git-repository.ts';

export type Repository = Pick<GitRepository, 'find' | 'fetch' | 'read' | 'list' | 'hostKeys'>;

export interface GitBuildRequest extends BuildInput, StackGitBuild {
  readonly stack: string;
  readonly commit: string;
  /** Cancels the build. */
  readonly signal: AbortSignal;
}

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
  /** Fetches all files of a commit for the duration of `work`. */
  withContexts<T>(
    commit: { readonly source: GitSource; readonly commit: string },
    signal: AbortSignal,
    work: (contexts: Pick<GitContexts, 'pack'>) => Promise<T>,
  ): Promise<T>;
  /** Runs a build on a node. The last event is `finished`. @throws SwarmError if the build cannot start. */
  runBuild(request: GitBuildRequest, caller: C): AsyncIterable<BuildEvent>;
  /** Whether a ready node or the registry has an image of a service. False if the registry does not respond. */
  hasImage(image: string, serviceId: string): Promise<boolean>;
  readonly newId: () => string;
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
