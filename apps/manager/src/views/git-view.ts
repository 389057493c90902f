import { createHash } from 'node:crypto';

import { API_PREFIX, type RunningSync, type StackGitSummary, type StackGitView } from '@skep/contract';
import { nextPollMs, type PollState } from '@skep/controlplane/gitops';
import { defined } from '@skep/kernel';
import type { Deployment, Stack, StackGit } from '@skep/model';

import { toDeploymentSummary } from './deployment-view.ts';

/** Returns the Git settings that every reader of the stack may see. */
export function toGitSummary({ address, ref, commit, error }: StackGit): StackGitSummary {
  return defined({ address, ref, commit, error });
}

export function webhookPath(stack: string): string {
  return `${API_PREFIX}/stacks/${encodeURIComponent(stack)}/git/webhook`;
}

export function toGitView(
  { name, revision }: Pick<Stack, 'name' | 'revision'>,
  git: StackGit,
  {
    memory,
    nowMs,
    runningSync,
    deployment,
  }: {
    readonly deployment?: Deployment | undefined;
    readonly memory: PollState;
    readonly nowMs: number;
    readonly runningSync?: RunningSync | undefined;
  },
): StackGitView {
  const nextMs = nextPollMs(git, memory);
  return defined({
    ...toGitSummary(git),
    paths: git.paths,
    secret: git.secret,
    pollIntervalMs: git.everyMs,
    webhook: git.webhookSecret === undefined ? undefined : { path: webhookPath(name) },
    variables: Object.keys(git.variables ?? {}),
    prune: git.isPruneOff !== true,
    build: git.build,
    runningSync,
    deployment: deployment && toDeploymentSummary(deployment),
    setBy: git.owner.name,
    setAtMs: git.setAtMs,
    deployedAtMs: git.deployedAtMs,
    isReplaced: git.revision !== revision,
    lastPollAtMs: memory.polledAtMs,
    nextPollAtMs: nextMs === undefined ? undefined : Math.max(nowMs, nextMs),
    hostKeys: git.hostKeys === undefined ? undefined : fingerprintsOf(git.hostKeys),
  });
}

/** Formats `known_hosts` lines as `ssh-keygen -l` does. */
function fingerprintsOf(hostKeys: string): string[] {
  return hostKeys.split('\n').flatMap((line) => {
    const [, type, key] = line.split(' ');
    return type === undefined || key === undefined
      ? []
      : [
          `${type} SHA256:${createHash('sha256').update(Buffer.from(key, 'base64')).digest('base64').replace(/=+$/, '')}`,
        ];
  });
}
