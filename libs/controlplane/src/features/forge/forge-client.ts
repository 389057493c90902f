import { z } from 'zod';

import { ACTIONS, Identified, type Dialect, type ListedRequest } from './dialect.ts';
import { ForgeApi } from './forge-api.ts';
import type {
  CommitStatus,
  Forge,
  ForgeKind,
  ForgePorts,
  ForgeRepository,
  MarkedComment,
  PullRequest,
} from './forge.ts';
import { giteaDialect } from './gitea.ts';
import { gitHubDialect } from './github.ts';
import { gitLabDialect } from './gitlab.ts';
import { PagedList } from './pagination.ts';
import { commentTextOf, hiddenMarkerOf } from './text.ts';

const PULL_REQUESTS_MAX = 2000;
const COMMENTS_MAX = 10_000;

const RequestState = z.object({ state: z.string() });

const DIALECTS: Readonly<Record<ForgeKind, (path: string) => Dialect>> = {
  github: gitHubDialect,
  gitlab: gitLabDialect,
  gitea: giteaDialect,
};

/** Returns a client for a repository. Reuse it, because it holds the ETag cache and the state of the rate limit. */
export function openForge(repository: ForgeRepository, token: string, ports: ForgePorts): Forge {
  const dialect = DIALECTS[repository.kind](repository.path);
  // A token that was read from a file often ends with a newline.
  return new ForgeClient(new ForgeApi(repository, token.trim(), dialect, ports), dialect);
}

class ForgeClient implements Forge {
  readonly #api: ForgeApi;
  readonly #dialect: Dialect;
  readonly #pullRequests: PagedList<ListedRequest>;
  /** By account ID. */
  readonly #isBot = new Map<number, boolean>();
  #refsBySha = new Map<string, string>();
  #accountId: number | undefined;
  #lastUpsert: Promise<unknown> = Promise.resolve();

  constructor(api: ForgeApi, dialect: Dialect) {
    this.#api = api;
    this.#dialect = dialect;
    this.#pullRequests = new PagedList(api, {
      path: dialect.pullRequestsPath,
      item: dialect.pullRequest,
      keyOf: ({ number }) => number,
      itemsMax: PULL_REQUESTS_MAX,
      noun: 'open pull requests',
      isSizeCapped: dialect.isSizeCapped,
    });
  }

  async verify(): Promise<void> {
    const { pullRequestsPath, isSizeCapped, pullRequest } = this.#dialect;
    const response = await this.#api.send(
      `${pullRequestsPath}&${isSizeCapped ? 'limit' : 'per_page'}=1&page=1`,
    );
    this.#api.parse(z.array(pullRequest), response, ACTIONS.verify);
    await this.#dialect.verifyAccess(this.#api);
  }

  async listPullRequests(): Promise<PullRequest[]> {
    const requests = await this.#pullRequests.read();
    this.#refsBySha = new Map(requests.map(({ sha, ref }) => [sha, ref]));
    const listed: PullRequest[] = [];
    for (const { authorId, ...request } of requests) {
      // A fork needs an approval in any case.
      const isUnknown = authorId !== undefined && !request.isBot && !request.isFork;
      listed.push(isUnknown ? { ...request, isBot: await this.#isBotAccount(authorId) } : request);
    }
    return listed;
  }

  async #isBotAccount(id: number): Promise<boolean> {
    const isBot = this.#isBot.get(id) ?? (await this.#dialect.isBotAccount?.(this.#api, id)) === true;
    this.#isBot.set(id, isBot);
    return isBot;
  }

  async stateOfRequest(number: number): ReturnType<Forge['stateOfRequest']> {
    const response = await this.#api.send(this.#dialect.pullRequestPath(number));
    if (response.status === 404) {
      return 'notFound';
    }
    // GitLab also has the state `locked`, during a merge that can fail.
    const { state } = this.#api.parse(RequestState, response, `read request ${String(number)}`);
    return state === 'closed' || state === 'merged' ? 'closed' : 'open';
  }

  setStatus(sha: string, status: CommitStatus): Promise<void> {
    return this.#dialect.setStatus(
      this.#api,
      { sha: encodeURIComponent(sha), ref: this.#refsBySha.get(sha) },
      status,
    );
  }

  upsertComment(number: number, comment: MarkedComment): Promise<string> {
    // Two concurrent calls would both find no comment, and create two.
    const result = this.#lastUpsert.then(() => this.#upsertComment(number, comment));
    this.#lastUpsert = result.catch(() => undefined);
    return result;
  }

  async #upsertComment(number: number, comment: MarkedComment): Promise<string> {
    const text = commentTextOf(comment);
    const body = { body: this.#dialect.escapeComment?.(text) ?? text };
    // The known comment may belong to the account of a previous token, which gives 403.
    if (comment.id !== undefined && (await this.#edit(number, comment.id, body, [403, 404]))) {
      return comment.id;
    }
    const id = await this.#findComment(number, comment.marker);
    if (id !== undefined && (await this.#edit(number, id, body, [404]))) {
      return id;
    }
    const response = await this.#api.send(this.#dialect.commentsPath(number), { method: 'POST', body });
    return String(this.#api.parse(Identified, response, `comment on request ${String(number)}`).id);
  }

  /** Returns false if the response has one of the `tolerated` statuses. */
  async #edit(number: number, id: string, body: object, tolerated: readonly number[]): Promise<boolean> {
    const path = this.#dialect.commentPath(number, encodeURIComponent(id));
    const response = await this.#api.send(path, { method: this.#dialect.editMethod, body });
    if (tolerated.includes(response.status)) {
      return false;
    }
    this.#api.parse(Identified, response, `edit a comment on request ${String(number)}`);
    return true;
  }

  /** Anybody can paste the marker, so only the comments of the token's account count. */
  async #findComment(number: number, marker: string): Promise<string | undefined> {
    const comments = await new PagedList(this.#api, {
      path: this.#dialect.commentsPath(number),
      item: this.#dialect.comment,
      keyOf: ({ id }) => id,
      itemsMax: COMMENTS_MAX,
      noun: `the comments on request ${String(number)}`,
      isSizeCapped: this.#dialect.isSizeCapped,
    }).read();
    const marked = comments.filter(({ body }) => body.startsWith(hiddenMarkerOf(marker)));
    if (marked.length === 0) {
      return undefined;
    }
    this.#accountId ??= await this.#dialect.readAccountId(this.#api);
    return marked.find(({ authorId }) => authorId === this.#accountId)?.id.toString();
  }
}
