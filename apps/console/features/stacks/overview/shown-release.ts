import type { DeploymentRow, StackRow } from '../../../live/rows.ts';

interface ShownRelease {
  readonly revision: number | undefined;
  readonly commit: string | undefined;
  readonly status: 'live' | 'partlyRolledBack' | 'notLive';
  /** Whether the deployment is that of the shown revision. Otherwise its result needs its own label. */
  readonly isOwnDeployment: boolean;
}

type Stack = Pick<
  StackRow,
  'revision' | 'lastGoodRevision' | 'lastGoodCommit' | 'hasRolledBackService' | 'git'
>;

/** Returns the release that the summary of a stack shows: the last good one, or the current one if none was good. */
export function shownRelease(
  stack: Stack | undefined,
  deployment: Pick<DeploymentRow, 'kind' | 'revision' | 'state'> | undefined,
  isDrifted: boolean,
): ShownRelease {
  if (stack === undefined) {
    const status = deployment?.state === 'live' ? 'live' : 'notLive';
    return { revision: undefined, commit: undefined, status, isOwnDeployment: true };
  }
  const { lastGoodRevision, lastGoodCommit, hasRolledBackService, git } = stack;
  const revision = lastGoodRevision ?? stack.revision;
  const isOwnDeployment = deployment?.kind === 'stack' && deployment.revision === revision;
  if (lastGoodRevision === undefined) {
    return { revision, commit: git?.commit.id, status: 'notLive', isOwnDeployment };
  }
  const isUndone = revision === stack.revision && hasRolledBackService === true && isDrifted;
  return {
    revision,
    commit: lastGoodCommit,
    status: isUndone ? 'partlyRolledBack' : 'live',
    isOwnDeployment,
  };
}
