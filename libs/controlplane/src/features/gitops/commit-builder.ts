import type { BuiltImages } from '@skep/compose';
import type { BuildView } from '@skep/contract';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import type { StackGitBuild, StackGitOwner } from '@skep/model';

import type { Requester } from '../stacks/stack-ports.ts';
import type { GitBuildPlan } from './build-plan.ts';
import { FetchTimeout } from './fetch-timeout.ts';
import type { GitOpsPorts } from './gitops-ports.ts';
import type { FetchedStack } from './stack-fetcher.ts';

/** The time that the fetches of all contexts of a commit may take together. */
const FETCH_TIMEOUT_MS = 600_000;

export interface CommitBuilds {
  readonly name: string;
  readonly fetched: FetchedStack;
  readonly plans: readonly GitBuildPlan[];
  readonly build: StackGitBuild;
  /** The builds have this user's permissions, also if an administrator requests the sync. */
  readonly owner: StackGitOwner;
}

/** Whether a build of the same commit would fail in the same way, or was cancelled by a user. */
export function isFinalBuildError(error: unknown): boolean {
  return isSwarmError(error) && error.details['isFinal'] === true;
}

/** Whether an error is the result of a build, unlike a failure to fetch its context or to start it. */
export function isFailedBuild(error: SwarmError): boolean {
  return error.details['hasBuild'] === true;
}

/**
 * Runs the builds of a commit one after another, and returns their images. It changes nothing in the store.
 * @throws SwarmError `failed_precondition` that names the service and the log, or the reason of `signal`.
 */
export async function buildCommit<C extends Requester>(
  ports: GitOpsPorts<C>,
  { name, fetched: { source, commit }, plans, build, owner }: CommitBuilds,
  { signal, onStarted }: { readonly signal: AbortSignal; readonly onStarted: (buildId: string) => void },
): Promise<BuiltImages> {
  const timeout = new FetchTimeout(ports, FETCH_TIMEOUT_MS, source.address.host);
  const images = new Map<string, string>();
  let services = plans.flatMap((plan) => plan.services);
  let finished: BuildView | undefined;
  try {
    const fetchSignal = AbortSignal.any([signal, timeout.signal]);
    await ports.withContexts({ source, commit: commit.id }, fetchSignal, async (contexts) => {
      for (const plan of plans) {
        [services, finished] = [[...plan.services], undefined];
        const request = { ...(await contexts.pack(plan)), ...build, stack: name, commit: commit.id, signal };
        const digest = await timeout.pauseDuring(async () => {
          for await (const event of ports.runBuild(request, ports.callerFor(owner))) {
            if (event.type === 'started') {
              onStarted(event.build.id);
            } else if (event.type === 'finished') {
              finished = event.build;
            }
          }
          return digestOf(finished);
        });
        plan.images.forEach((image) => images.set(image, `${image}@${digest}`));
      }
    });
    return images;
  } catch (cause: unknown) {
    signal.throwIfAborted();
    throw buildError(`${services.join(', ')} of commit ${commit.id.slice(0, 7)}`, cause, finished);
  } finally {
    timeout.stop();
  }
}

function digestOf(build: BuildView | undefined): string {
  const digest = build?.state === 'complete' ? build.images[0]?.digest : undefined;
  if (digest === undefined) {
    throw new SwarmError('failed_precondition', build?.error?.message ?? 'the build ended without an image');
  }
  return digest;
}

function buildError(subject: string, cause: unknown, build: BuildView | undefined): SwarmError {
  const log = build === undefined ? '' : `; see "swarm builds logs ${build.id}"`;
  return new SwarmError(
    'failed_precondition',
    `failed to build ${subject}, so nothing was deployed: ${errorMessage(cause)}${log}`,
    {
      cause,
      details: {
        isFinal: build !== undefined && build.error?.code !== 'unavailable',
        hasBuild: build !== undefined,
      },
    },
  );
}
