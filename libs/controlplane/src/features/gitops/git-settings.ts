import type { BodyOf } from '@skep/contract';
import { defined } from '@skep/kernel';
import type { StackGit } from '@skep/model';

type Patch = Omit<BodyOf<'updateStackGit'>, 'webhook'>;
type Variables = StackGit['variables'];

/** Returns the variables of a request that replaces the settings. Only `variableChanges` keeps stored ones. */
export function requestedVariables(
  { variables, variableChanges }: Pick<Patch, 'variables' | 'variableChanges'>,
  stored: Variables,
): Variables {
  if (variableChanges === undefined) {
    return variables ?? undefined;
  }
  const merged = { ...(variables === undefined ? stored : variables), ...variableChanges };
  return Object.fromEntries(
    Object.entries(merged).filter((entry): entry is [string, string] => entry[1] !== null),
  );
}

/** Applies a patch to the settings. An omitted field is unchanged, and `null` clears a field. */
export function patchSettings(stored: StackGit, patch: Patch): StackGit {
  const { prune, forgetHostKey, pollIntervalMs, variables, variableChanges = {}, ...fields } = patch;
  const keepsHostKeys = forgetHostKey !== true && (fields.address ?? stored.address) === stored.address;
  return defined<StackGit>({
    ...stored,
    ...Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, value ?? undefined])),
    ...(pollIntervalMs === undefined ? {} : { everyMs: pollIntervalMs ?? undefined }),
    ...(prune === undefined ? {} : { isPruneOff: prune ? undefined : true }),
    variables: requestedVariables({ variables, variableChanges }, stored.variables),
    hostKeys: keepsHostKeys ? stored.hostKeys : undefined,
  });
}
