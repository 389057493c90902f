import type { BodyOf, StackGitView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { ignoreNotFound } from '../../connection/errors.ts';
import { note } from '../../terminal/output.ts';

type Source = BodyOf<'planStackGit'>;

/** Returns the Git sync of a stack, if the stack exists and has one. */
export async function storedGit({ client }: Connection, stack: string): Promise<StackGitView | undefined> {
  return (await client.call('getStackGit', { params: { stack } }).catch(ignoreNotFound))?.git ?? undefined;
}

/** Adds the stored settings that the flags omit, because a deploy request replaces all of them. */
export function withStoredSource(
  source: Source,
  stored: Pick<StackGitView, 'address' | 'ref' | 'paths' | 'secret' | 'prune' | 'variables'> | undefined,
): Source {
  if (stored === undefined) {
    return source;
  }
  const { variables = {}, ...given } = source;
  const { address, ref, paths, secret, prune } = stored;
  const isSameServer = serverOf(address) === serverOf(given.address);
  if (!isSameServer && secret !== undefined && given.secret === undefined) {
    note(
      `warning: the secret ${secret} is not sent to another server; to use it, add --git-secret ${secret}`,
    );
  }
  const kept = defined({
    ref,
    paths,
    secret: isSameServer ? secret : undefined,
    prune: prune ? undefined : false,
  });
  // `variables` replaces the stored ones, and `variableChanges` keeps those that it does not name.
  return stored.variables.every((name) => Object.hasOwn(variables, name))
    ? { ...kept, ...source }
    : { ...kept, ...given, variableChanges: variables };
}

/** `https://host:port` or `git@host`. */
function serverOf(address: string): string | undefined {
  return /^(?:\w+:\/\/[^/]*|[^:]*)/.exec(address)?.[0].toLowerCase();
}

/** @throws SwarmError `not_found`, so that a mistyped name does not look like a removal. */
export function assertStoredVariables(
  names: readonly string[],
  { variables }: Pick<StackGitView, 'variables'>,
): void {
  const unknown = names.find((name) => !variables.includes(name));
  if (unknown !== undefined) {
    const known = variables.length === 0 ? 'it has none' : `use one of ${variables.join(', ')}`;
    throw new SwarmError('not_found', `--env-rm: the Git sync has no variable ${unknown}; ${known}`);
  }
}
