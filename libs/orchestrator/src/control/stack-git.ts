import { SwarmError, defined } from '@skep/kernel';
import type { Stack, StackGit } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { assertManagersSupport } from './manager-level.ts';
import { resolveStack } from './resolve.ts';

/**
 * What a new revision of a stack has of git: what is given, or what it had. The time of the revision goes with it, for the
 * stack is written without a deploy then.
 * @throws SwarmError `failed_precondition` while a manager does not know stacks that follow git.
 */
export function gitOfRevision(
  tx: WriteTx,
  former: Stack | undefined,
  given: StackGit | undefined,
): Pick<Stack, 'git' | 'deployedAtMs'> {
  if (given !== undefined) {
    assertManagersSupport(tx, 'gitSync', 'stacks with Git sync');
  }
  const git = given ?? former?.git;
  return git === undefined ? {} : { git, deployedAtMs: tx.nowMs };
}

/** How a stack follows its repository. @throws SwarmError `not_found`, `failed_precondition` when it follows none. */
export function followedGit(tx: ReadTx, name: string): StackGit {
  const { git } = resolveStack(tx, name);
  if (git === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `stack ${name} has no Git repository; set one with "swarm stack deploy --git ADDRESS ${name}"`,
    );
  }
  return git;
}

/** Changes that, or ends it; the stack itself stays as it is. @throws SwarmError as {@link followedGit} does. */
export function changeStackGit(
  tx: WriteTx,
  name: string,
  change: (git: StackGit) => StackGit | undefined,
): Stack {
  const git = change(followedGit(tx, name));
  const stack = resolveStack(tx, name);
  const { deployedAtMs = stack.updatedAtMs } = stack;
  return tx.update('stack', defined<Stack>({ ...stack, deployedAtMs, git }));
}
