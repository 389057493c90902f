import { SwarmError, defined } from '@skep/kernel';
import type { Stack, StackGit } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { resolveStack } from '../../core/commands/resolve.ts';

/**
 * Returns the Git sync settings of a new revision: `requested`, or else the existing ones. Also records the deploy
 * time, because Git sync writes the stack between deploys.
 */
export function gitOfRevision(
  tx: WriteTx,
  existing: Stack | undefined,
  requested: StackGit | undefined,
): Pick<Stack, 'git' | 'deployedAtMs'> {
  const git = requested ?? existing?.git;
  return git === undefined ? {} : { git, deployedAtMs: tx.nowMs };
}

/** Returns a stack's Git sync settings. @throws SwarmError `not_found`, or `failed_precondition` if it has none. */
export function requireStackGit(tx: ReadTx, name: string): StackGit {
  const { git } = resolveStack(tx, name);
  if (git === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `stack ${name} has no Git repository; set one with "swarm stack deploy --git ADDRESS ${name}"`,
    );
  }
  return git;
}

/** Changes or removes a stack's Git sync settings without a new revision. Throws like {@link requireStackGit}. */
export function changeStackGit(
  tx: WriteTx,
  name: string,
  change: (git: StackGit) => StackGit | undefined,
): Stack {
  const git = change(requireStackGit(tx, name));
  const stack = resolveStack(tx, name);
  const { deployedAtMs = stack.updatedAtMs } = stack;
  return tx.update('stack', defined<Stack>({ ...stack, deployedAtMs, git }));
}
