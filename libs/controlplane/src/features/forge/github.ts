import { z } from 'zod';

import { isBotName } from './bots.ts';
import { ACTIONS, Identified, Sha, isSameRepository, type Comment, type Dialect } from './dialect.ts';
import type { ForgeApi } from './forge-api.ts';
import type { PullRequest } from './forge.ts';
import { truncate } from './text.ts';

const Branch = z.object({
  ref: z.string(),
  sha: Sha,
  repo: z.object({ id: z.number().optional() }).nullish(),
});

/** Gitea uses the same fields. */
export const GitHubPull = z.object({
  number: z.int().positive(),
  title: z.string(),
  user: z.object({ login: z.string(), type: z.string().nullish() }).nullish(),
  html_url: z.string(),
  draft: z.boolean().nullish(),
  head: Branch,
  base: Branch,
});

export const pullRequestOf = (pull: z.infer<typeof GitHubPull>): PullRequest => ({
  number: pull.number,
  title: pull.title,
  author: pull.user?.login ?? 'ghost',
  url: pull.html_url,
  sha: pull.head.sha,
  branch: pull.head.ref,
  baseBranch: pull.base.ref,
  ref: `refs/pull/${String(pull.number)}/head`,
  isFork: !isSameRepository(pull.head.repo?.id, pull.base.repo?.id),
  isBot: pull.user?.type === 'Bot' || isBotName(pull.user?.login ?? ''),
  isDraft: pull.draft === true,
});

export const GitHubComment: z.ZodType<Comment> = z
  .object({ id: z.number(), body: z.string().nullish(), user: Identified.nullish() })
  .transform(({ id, body, user }) => ({ id, body: body ?? '', authorId: user?.id }));

const Repository = z.object({
  private: z.boolean(),
  permissions: z.object({ push: z.boolean().optional() }).nullish(),
});
const Viewer = z.object({ data: z.object({ viewer: z.object({ databaseId: z.number() }) }) });

/** GitHub rejects a status with a character that takes four bytes in UTF-8, such as an emoji. */
const statusText = (text: string, length: number): string =>
  truncate(text.replace(/[\u{10000}-\u{10FFFF}]/gu, ''), length);

export function gitHubDialect(path: string): Dialect {
  const root = `repos/${path}`;
  return {
    headers: { accept: 'application/vnd.github+json' },
    permissions:
      'the repository permissions "Pull requests" and "Commit statuses" (read and write), or as a classic token the scope "repo" ("public_repo" for a public repository)',
    isSizeCapped: false,
    pullRequestsPath: `${root}/pulls?state=open&sort=created&direction=asc`,
    pullRequest: GitHubPull.transform(pullRequestOf),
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
        context: statusText(context, 255),
        description: statusText(description, 140),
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

async function readAccountId(api: ForgeApi): Promise<number> {
  const user = await api.send('user');
  if (user.status !== 403) {
    return api.parse(Identified, user, ACTIONS.readAccount).id;
  }
  // Only GraphQL reveals the account of an installation token. Its path is /graphql, or /api/graphql next to /api/v3.
  const viewer = await api.send('../graphql', {
    method: 'POST',
    body: { query: '{ viewer { databaseId } }' },
  });
  return api.parse(Viewer, viewer, ACTIONS.readAccount).data.viewer.databaseId;
}

async function verifyAccess(api: ForgeApi, root: string): Promise<void> {
  const response = await api.send(root);
  const repository = api.parse(Repository, response, ACTIONS.verify);
  // Only classic and OAuth tokens have scopes. GitHub does not reveal the permissions of other tokens.
  const header = response.headers['x-oauth-scopes'];
  if (typeof header !== 'string') {
    return;
  }
  const scopes = header.split(/,\s*/);
  if (!scopes.includes('repo') && (repository.private || !scopes.includes('public_repo'))) {
    throw api.denied(ACTIONS.verify, 'a scope is missing');
  }
  if (repository.permissions?.push === false) {
    throw api.denied(ACTIONS.verify, 'its account has no write access to the repository');
  }
}
