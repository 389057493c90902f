import { z } from 'zod';

import type { ApiSettings, ForgeApi } from './forge-api.ts';
import type { CommitStatus, PullRequest } from './forge.ts';

export interface Comment {
  readonly id: number;
  readonly authorId: number | undefined;
  readonly body: string;
}

/** `authorId` is present if the forge must be asked whether the author is a bot. */
export type ListedRequest = PullRequest & { readonly authorId?: number | undefined };

/** The parts of an API that differ between forges, for one repository. Paths are relative to the API URL. */
export interface Dialect extends ApiSettings {
  /** Whether the server chooses the page size. */
  readonly isSizeCapped: boolean;
  readonly pullRequestsPath: string;
  readonly pullRequest: z.ZodType<ListedRequest>;
  readonly comment: z.ZodType<Comment>;
  readonly editMethod: 'PATCH' | 'PUT';
  pullRequestPath(number: number): string;
  /** For a forge whose list does not reveal it. */
  isBotAccount?(api: ForgeApi, id: number): Promise<boolean>;
  commentsPath(number: number): string;
  commentPath(number: number, id: string): string;
  escapeComment?(text: string): string;
  /** Returns the ID of the token's account. */
  readAccountId(api: ForgeApi): Promise<number>;
  /** Throws if the forge reveals that the token cannot write. */
  verifyAccess(api: ForgeApi): Promise<void>;
  /** `ref` is the ref of the request that has this commit, if it is known. */
  setStatus(
    api: ForgeApi,
    commit: { readonly sha: string; readonly ref: string | undefined },
    status: CommitStatus,
  ): Promise<void>;
}

export const ACTIONS = {
  verify: 'verify the token',
  readAccount: "read the token's account",
  setStatus: 'set a commit status',
} as const;

export const Identified = z.object({ id: z.number() });

/** Callers pass it to Git, so it must be an object name. */
export const Sha = z
  .string()
  .regex(/^([\da-f]{40}|[\da-f]{64})?$/)
  .nullish()
  .transform((sha) => sha ?? '');

/** Only two known and equal IDs prove that a branch is in the base repository. */
export const isSameRepository = (head: number | null | undefined, base: number | null | undefined): boolean =>
  typeof head === 'number' && head > 0 && head === base;

export async function readAccountId(api: ForgeApi): Promise<number> {
  return api.parse(Identified, await api.send('user'), ACTIONS.readAccount).id;
}
