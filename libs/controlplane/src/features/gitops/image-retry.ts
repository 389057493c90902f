import type { Deployment, StackGit } from '@skep/model';
import { currentDeployment, deploymentsOf } from '@skep/orchestrator/core/commands/deployments';
import { objectsOfStack } from '@skep/orchestrator/features/stacks/stack';
import type { ReadTx } from '@skep/store';

/** Ends the retries of an image that its registry lists, but that no node can pull. */
const AUTOMATIC_ATTEMPTS_MAX = 3;
const CHECK_MS_MIN = 10_000;
const CHECK_MS_MAX = 300_000;

/** The image without which the deployed commit of a stack has failed. */
export interface AwaitedImage {
  readonly image: string;
  /** Selects the registry credentials. */
  readonly serviceId: string;
  readonly deploymentId: string;
  /** The time between two checks for the image. Absent if only a user may retry the commit now. */
  readonly checkEveryMs?: number;
}

/** Returns the image that a stack waits for, unless a user has deployed something else since. */
export function awaitedImageOf(tx: ReadTx, name: string, nowMs: number): AwaitedImage | undefined {
  const git = tx.byName('stack', name)?.git;
  const history = git === undefined ? [] : deploymentsOf(tx, { kind: 'stack', name });
  const awaited = git && awaitedImage(git, history, nowMs);
  return awaited !== undefined &&
    currentDeployment(tx, name, objectsOfStack(tx, name).services)?.id === awaited.deploymentId
    ? awaited
    : undefined;
}

/** Decides from the deployments of a stack whether its commit waits for an image. */
export function awaitedImage(
  git: Pick<StackGit, 'revision' | 'commit' | 'deployedAtMs'>,
  history: readonly Deployment[],
  nowMs: number,
): AwaitedImage | undefined {
  const own = history.find(({ revision }) => revision === git.revision);
  const { image, service, retryUntilMs = 0 } = own?.failure ?? {};
  if (own === undefined || image === undefined || (own.state !== 'failed' && own.state !== 'rolledBack')) {
    return undefined;
  }
  const serviceId =
    own.changes.find(({ kind, name }) => kind === 'service' && name === service)?.serviceId ?? '';
  const attempts = history.filter(
    ({ via, commit, failure }) =>
      via === 'system' && commit?.id === git.commit.id && failure?.image === image,
  );
  const isRetriedByUpdate = own.state === 'failed' && retryUntilMs > nowMs;
  const awaited = { image, serviceId, deploymentId: own.id };
  return isRetriedByUpdate || attempts.length >= AUTOMATIC_ATTEMPTS_MAX
    ? awaited
    : {
        ...awaited,
        checkEveryMs: Math.min(CHECK_MS_MAX, Math.max(CHECK_MS_MIN, (nowMs - git.deployedAtMs) / 20)),
      };
}
