import { z } from 'zod';

import { ACTIONS, Identified, readAccountId, type Dialect } from './dialect.ts';
import type { ForgeApi } from './forge-api.ts';
import type { PullRequest } from './forge.ts';
import { GitHubComment, GitHubPull, pullRequestOf } from './github.ts';
import { truncate } from './text.ts';

const GiteaPull: z.ZodType<PullRequest> = GitHubPull.extend({
  head: GitHubPull.shape.head.extend({ label: z.string().nullish() }),
  /** Only Forgejo has it. 1 is the AGit flow. */
  flow: z.number().nullish(),
}).transform((pull) => {
  const request = pullRequestOf(pull);
  // Any reader can open an AGit request. It names the base repository as its head, but has a pull ref and no branch.
  const hasBranch = (pull.flow ?? 0) === 0 && pull.head.ref !== '' && !pull.head.ref.startsWith('refs/');
  const label = pull.head.label ?? '';
  return { ...request, branch: label === '' ? request.branch : label, isFork: request.isFork || !hasBranch };
});

const Repository = z.object({ permissions: z.object({ push: z.boolean().optional() }).nullish() });

export function giteaDialect(path: string): Dialect {
  const root = `repos/${path}`;
  return {
    headers: {},
    permissions:
      'the scopes "write:repository", "write:issue" and "read:user", and an account with write access to the repository',
    isSizeCapped: true,
    pullRequestsPath: `${root}/pulls?state=open&sort=oldest`,
    pullRequest: GiteaPull,
    comment: GitHubComment,
    editMethod: 'PATCH',
    pullRequestPath: (number) => `${root}/pulls/${String(number)}`,
    commentsPath: (number) => `${root}/issues/${String(number)}/comments`,
    commentPath: (_number, id) => `${root}/issues/comments/${id}`,
    readAccountId,
    verifyAccess: (api) => verifyAccess(api, root),
    async setStatus(api, { sha }, { state, context, description, targetUrl }) {
      const body = {
        state,
        context: truncate(context, 255),
        description: truncate(description, 255),
        target_url: targetUrl,
      };
      api.parse(
        Identified,
        await api.send(`${root}/statuses/${sha}`, { method: 'POST', body }),
        ACTIONS.setStatus,
      );
    },
  };
}

/** A token cannot read its own scopes. Reads reveal a missing scope, but not a scope that is read-only. */
async function verifyAccess(api: ForgeApi, root: string): Promise<void> {
  if (api.parse(Repository, await api.send(root), ACTIONS.verify).permissions?.push === false) {
    throw api.denied(ACTIONS.verify, 'its account has no write access to the repository');
  }
  api.parse(z.unknown(), await api.send(`${root}/issues/comments?limit=1&page=1`), ACTIONS.verify);
  await readAccountId(api);
}
