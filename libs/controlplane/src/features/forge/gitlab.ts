import { z } from 'zod';

import { isBotName } from './bots.ts';
import {
  ACTIONS,
  Identified,
  Sha,
  isSameRepository,
  readAccountId,
  type Comment,
  type Dialect,
  type ListedRequest,
} from './dialect.ts';
import type { ForgeApi } from './forge-api.ts';
import { truncate, urlWithin } from './text.ts';

const FIELD_LENGTH_MAX = 255;
const DEVELOPER_LEVEL = 30;

const MergeRequest: z.ZodType<ListedRequest> = z
  .object({
    iid: z.int().positive(),
    title: z.string(),
    author: z.object({ username: z.string(), id: z.int().optional() }).nullish(),
    web_url: z.string(),
    sha: Sha,
    source_branch: z.string(),
    target_branch: z.string(),
    source_project_id: z.number().nullish(),
    target_project_id: z.number().nullish(),
    draft: z.boolean().nullish(),
    work_in_progress: z.boolean().nullish(),
  })
  .transform((request) => ({
    number: request.iid,
    title: request.title,
    author: request.author?.username ?? 'ghost',
    url: request.web_url,
    sha: request.sha,
    branch: request.source_branch,
    baseBranch: request.target_branch,
    ref: `refs/merge-requests/${String(request.iid)}/head`,
    isFork: !isSameRepository(request.source_project_id, request.target_project_id),
    isBot: isBotName(request.author?.username ?? ''),
    authorId: request.author?.id,
    isDraft: request.draft ?? request.work_in_progress ?? false,
  }));

const Note: z.ZodType<Comment> = z
  .object({ id: z.number(), body: z.string().nullish(), author: Identified.nullish() })
  .transform(({ id, body, author }) => ({ id, body: body ?? '', authorId: author?.id }));

const Access = z.object({ access_level: z.number() }).nullish();
const Project = z.object({
  permissions: z.object({ project_access: Access, group_access: Access }).nullish(),
});
const User = z.object({ bot: z.boolean().nullish() });
const Token = z.object({ scopes: z.array(z.string()) });

export function gitLabDialect(path: string): Dialect {
  const root = `projects/${encodeURIComponent(path)}`;
  const commentsPath = (number: number): string => `${root}/merge_requests/${String(number)}/notes`;
  return {
    headers: {},
    permissions: 'the scope "api" and at least the Developer role in the project',
    isSizeCapped: false,
    pullRequestsPath: `${root}/merge_requests?state=opened&order_by=created_at&sort=asc`,
    pullRequest: MergeRequest,
    comment: Note,
    editMethod: 'PUT',
    pullRequestPath: (number) => `${root}/merge_requests/${String(number)}`,
    async isBotAccount(api, id) {
      const response = await api.send(`users/${String(id)}`);
      // An account that the token cannot read may be a bot.
      return (
        [403, 404].includes(response.status) ||
        api.parse(User, response, "read a request's author").bot === true
      );
    },
    commentsPath,
    commentPath: (number, id) => `${commentsPath(number)}/${id}`,
    // GitLab runs a line such as "/merge" as a quick action, and a comment may quote text from the request's author.
    escapeComment: (text) => text.replace(/^([ \t]*)\//gm, '$1\\/'),
    readAccountId,
    verifyAccess: (api) => verifyAccess(api, root),
    async setStatus(api, { sha, ref }, { state, context, description, targetUrl }) {
      const statusPath = `${root}/statuses/${sha}`;
      const body = {
        state: state === 'failure' ? 'failed' : state,
        name: truncate(context, FIELD_LENGTH_MAX),
        description: truncate(description, FIELD_LENGTH_MAX),
        target_url: urlWithin(targetUrl, FIELD_LENGTH_MAX),
      };
      let response = await api.send(statusPath, { method: 'POST', body });
      // The commit of a fork is on no branch of the project, so GitLab cannot choose a ref itself.
      if (
        response.status === 404 &&
        ref !== undefined &&
        /references for commit/i.test(api.messageOf(response))
      ) {
        response = await api.send(statusPath, { method: 'POST', body: { ...body, ref } });
      }
      const current = /cannot transition status via :\w+ from :(\w+)/i.exec(api.messageOf(response))?.[1];
      // GitLab rejects a transition to the current state.
      if ((current === 'running' ? 'pending' : current) !== body.state) {
        api.parse(Identified, response, ACTIONS.setStatus);
      }
    },
  };
}

async function verifyAccess(api: ForgeApi, root: string): Promise<void> {
  const { permissions } = api.parse(Project, await api.send(root), ACTIONS.verify);
  const levels = [permissions?.project_access, permissions?.group_access].flatMap(
    (access) => access?.access_level ?? [],
  );
  // Administrators have no role, and still have access.
  if (levels.length > 0 && Math.max(...levels) < DEVELOPER_LEVEL) {
    throw api.denied(ACTIONS.verify, 'its role is lower than Developer');
  }
  // OAuth tokens and old servers lack this endpoint.
  const scopes = Token.safeParse((await api.send('personal_access_tokens/self')).json).data?.scopes;
  if (scopes?.includes('read_api') === true && !scopes.includes('api')) {
    throw api.denied(ACTIONS.verify, 'it is read-only');
  }
}
