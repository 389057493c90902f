import type { Clock } from '@skep/kernel';

import type { SendJson } from '../../transport/json-request.ts';

/** `gitea` includes Forgejo, which has the same API. */
export type ForgeKind = 'github' | 'gitlab' | 'gitea';

export interface ForgeRepository {
  readonly kind: ForgeKind;
  /** The root of the REST API, without a trailing slash. */
  readonly apiUrl: string;
  /** `owner/name`, or a GitLab path with subgroups. */
  readonly path: string;
}

/** An open pull request, or a merge request on GitLab. */
export interface PullRequest {
  readonly number: number;
  readonly title: string;
  readonly author: string;
  readonly url: string;
  /** The head commit. It is empty if the forge reports none, as for a branch that was never pushed. */
  readonly sha: string;
  readonly branch: string;
  readonly baseBranch: string;
  /** The ref in the base repository that has the head commit. */
  readonly ref: string;
  /** True unless the head branch is certainly in the base repository. */
  readonly isFork: boolean;
  /** Whether its author is a bot, as far as the forge or the name reveals it. */
  readonly isBot: boolean;
  readonly isDraft: boolean;
}

export interface CommitStatus {
  readonly state: 'pending' | 'success' | 'failure';
  /** The name of the check. A status replaces the previous one with the same context. */
  readonly context: string;
  readonly description: string;
  readonly targetUrl?: string | undefined;
}

export interface MarkedComment {
  /** Identifies the comment. The client adds it to the body as an HTML comment. */
  readonly marker: string;
  readonly body: string;
  /** The result of the previous call, which saves the search. */
  readonly id?: string | undefined;
}

/** Client for one repository on a Git forge. Its methods throw SwarmError. */
export interface Forge {
  /** Checks without writing that the token can list requests and, if the forge reveals it, that it can write. */
  verify(): Promise<void>;
  /** Returns all open requests, or throws. It never returns a partial list. */
  listPullRequests(): Promise<PullRequest[]>;
  /** Returns the state of one request. The forge also responds with `notFound` if the token has lost its access. */
  stateOfRequest(number: number): Promise<'open' | 'closed' | 'notFound'>;
  setStatus(sha: string, status: CommitStatus): Promise<void>;
  /** Creates or edits the one comment with this marker, and returns its ID. */
  upsertComment(number: number, comment: MarkedComment): Promise<string>;
}

export interface ForgePorts {
  readonly send: SendJson;
  readonly clock: Clock;
  readonly signal?: AbortSignal | undefined;
}
