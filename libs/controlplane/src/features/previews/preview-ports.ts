import type { Preview, PreviewSettings, StackGitOwner } from '@skep/model';
import type { StackVolumeCopy } from '@skep/orchestrator/features/stack-restore/choose-backup';

import type { Forge } from '../forge/index.ts';
import type { GitSource } from '../gitops/git/git-repository.ts';
import type { GitOpsPorts } from '../gitops/gitops-ports.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import type { ScrubStep } from './scrub-scripts.ts';

export interface PreviewPorts<C extends Requester> extends GitOpsPorts<C> {
  /** Returns undefined without a token. */
  openForge(settings: PreviewSettings, signal: AbortSignal): Forge | undefined;
  /** Returns the commit of each branch. */
  listBranches(source: GitSource, signal: AbortSignal): Promise<ReadonlyMap<string, string>>;
  /** Returns the caller that builds and deploys in a project: the owner, with at most a deployer's permissions. */
  confinedCaller(owner: StackGitOwner, project: string): C;
  /** Returns the caller of removals, which must also work after the owner has left. */
  systemCaller(): C;
  /** Lists the volumes in all backups. @throws SwarmError if the owner may not restore them. */
  listCopies(owner: StackGitOwner): Promise<readonly StackVolumeCopy[]>;
  /** Runs a shell script in a task. Returns why it failed, or undefined. */
  exec(taskId: string, step: ScrubStep, signal: AbortSignal): Promise<string | undefined>;
  /**
   * Deletes the volumes and images of a preview on the nodes that respond, or `only` some volumes.
   * @throws SwarmError if a volume remains.
   */
  deleteData(preview: Preview, only?: (volume: string) => boolean): Promise<void>;
}
