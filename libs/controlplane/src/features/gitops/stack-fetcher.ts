import { unwrap } from '@skep/kernel';
import type { GitCommit, StackGit, StackGitOwner } from '@skep/model';

import type { GitAttempt } from '../deployments/git-attempt.ts';
import type { ParsedCompose, ComposeText } from '../stacks/parse-compose.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import { FetchTimeout } from './fetch-timeout.ts';
import { withGitSource } from './git-access.ts';
import { checkPath } from './git-names.ts';
import type { GitSource } from './git/git-repository.ts';
import type { GitOpsPorts } from './gitops-ports.ts';
import { readStackText, type StackText } from './stack-files.ts';

export type GitLocation = Pick<StackGit, 'address' | 'ref' | 'secret' | 'variables' | 'hostKeys'> & {
  readonly paths?: readonly string[] | undefined;
};

export interface FetchedStack {
  readonly commit: GitCommit;
  readonly stack: StackText;
  readonly hostKeys?: string | undefined;
  /** How to reach the repository again, for the files of a build. It contains the credentials. */
  readonly source: GitSource;
}

export interface ReadOptions<C> {
  readonly caller: C;
  /** The user who configured the address, if that is not the caller. */
  readonly owner?: StackGitOwner | undefined;
  readonly signal: AbortSignal;
  readonly purpose: 'plan' | 'deploy' | 'poll';
  readonly timeoutMs: number;
  /** The ID of the deployed commit, which is not fetched again. */
  readonly deployedCommit?: string | undefined;
  readonly attempt?: GitAttempt | undefined;
  readonly parse: (text: ComposeText) => Promise<ParsedCompose>;
}

/** Fetches the files of stacks from Git repositories, with a timeout. */
export class StackFetcher<C extends Requester> {
  readonly #ports: GitOpsPorts<C>;

  constructor(ports: GitOpsPorts<C>) {
    this.#ports = ports;
  }

  /**
   * Returns the stack's files in the head commit, or undefined if that commit is already deployed.
   * @throws SwarmError with the cause and a remedy.
   */
  async read(
    name: string,
    location: GitLocation,
    options: ReadOptions<C>,
  ): Promise<FetchedStack | undefined> {
    const { caller, owner, purpose } = options;
    location.paths?.forEach((path) => unwrap(checkPath(path)));
    // Polls repeat, so only those that fetch a new commit always get an audit entry.
    const isRoutine = (fetched: FetchedStack | undefined): boolean =>
      purpose === 'poll' && (fetched === undefined || fetched.stack.problem !== undefined);
    const request = { location, caller, owner, purpose: `${purpose} stack ${name}`, isRoutine };
    return withGitSource<C, FetchedStack | undefined>(this.#ports, request, (source) =>
      this.#fetch(name, { place: location, source }, options),
    );
  }

  async #fetch(
    name: string,
    { place: location, source }: { readonly place: GitLocation; readonly source: GitSource },
    { timeoutMs, deployedCommit, parse, signal, attempt }: ReadOptions<C>,
  ): Promise<FetchedStack | undefined> {
    const timeout = new FetchTimeout(this.#ports, timeoutMs, source.address.host);
    try {
      return await this.#ports.withRepository(
        source,
        AbortSignal.any([signal, timeout.signal]),
        async (repository) => {
          const found = await repository.find(location.ref);
          if (found.commit === deployedCommit) {
            return undefined;
          }
          const commit = await repository.fetch(found);
          if (attempt !== undefined) {
            attempt.commit = commit;
          }
          const stack = await readStackText(
            { name, paths: location.paths, variables: location.variables },
            {
              read: (paths) => repository.read(commit.id, paths),
              list: (path) => repository.list(commit.id, path),
            },
            {
              compose: (text) => timeout.pauseDuring(() => parse(text)),
              variables: (text) => timeout.pauseDuring(() => this.#ports.stacks.sources.variables(text)),
            },
          );
          const hostKeys = await repository.hostKeys();
          return { commit, stack, hostKeys, source: { ...source, hostKeys } };
        },
      );
    } finally {
      timeout.stop();
    }
  }
}
