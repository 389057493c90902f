import type { GitBuildRequest, GitOpsPorts } from '@skep/controlplane/gitops';
import type { Requester } from '@skep/controlplane/stacks';
import { Violation } from '@skep/orchestrator/checkers';
import type { ReadTx } from '@skep/store';

import { BUILT_SERVICES } from './fake-repository.ts';

type BuildEvents = ReturnType<GitOpsPorts<Requester>['runBuild']>;

/** The digest of an image identifies the commit that it was built from. */
const digestOf = (commit: number): string => `sha256:${String(commit).padStart(64, '0')}`;

export interface FakeBuild {
  /** Resolves when the node has finished, to the code of its error if it has failed. */
  readonly run: () => Promise<string | undefined>;
  /** The commit whose image the node returns. */
  readonly commit: number;
}

/** Yields the events of a build on a fake node. */
export async function* fakeBuildEvents(
  { stack, signal }: GitBuildRequest,
  { run, commit }: FakeBuild,
): BuildEvents {
  const build = { id: stack, kind: 'build', nodeId: '', node: '', requestedBy: '', startedAtMs: 0 } as const;
  yield { type: 'started', build: { ...build, state: 'running', tags: [], images: [] } };
  const code = (await run()) ?? (signal.aborted ? 'cancelled' : undefined);
  yield {
    type: 'finished',
    build:
      code === undefined
        ? { ...build, state: 'complete', tags: [], images: [{ id: '', digest: digestOf(commit), tags: [] }] }
        : { ...build, state: 'failed', tags: [], images: [], error: { code, message: 'the build failed' } },
  };
}

/**
 * A deploy gives every service the image of its commit, and no service gets the image of a later commit before that.
 * Between deploys, the workload may change or roll back the services.
 */
export function assertImagesMatchCommit(
  tx: ReadTx,
  stack: string,
  { commit, isDeploy }: { readonly commit: number; readonly isDeploy: boolean },
): void {
  for (const name of BUILT_SERVICES) {
    const image = tx.byName('service', `${stack}_${name}`)?.spec.task.container.image ?? 'nothing';
    const builtFrom = Number(image.split('@sha256:')[1]);
    if (isDeploy ? builtFrom !== commit : builtFrom > commit) {
      const text = `service ${stack}_${name} runs ${image} at commit ${String(commit)}`;
      throw new Violation('anytime_imagesMatchCommit', text);
    }
  }
}
