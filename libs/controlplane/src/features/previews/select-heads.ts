import type { PreviewHead, PreviewOptions } from '@skep/model';

import { isBotBranch, type PullRequest } from '../forge/index.ts';

const TEXT_LENGTH_MAX = 200;

const shorten = (text: string): string =>
  text
    .replaceAll(/\p{Cc}/gu, ' ')
    .slice(0, TEXT_LENGTH_MAX)
    .toWellFormed();

/** `*` matches any text. The search is linear, because the names of branches are untrusted. */
function matchesPattern(pattern: string, branch: string): boolean {
  const [first = '', ...parts] = pattern.split('*');
  const last = parts.pop();
  if (last === undefined || !branch.startsWith(first)) {
    return branch === pattern;
  }
  let position = first.length;
  for (const part of parts) {
    const found = branch.indexOf(part, position);
    if (found === -1) {
      return false;
    }
    position = found + part.length;
  }
  return branch.slice(position).endsWith(last);
}

const markBot = (isBot: boolean): Pick<PreviewHead, 'isBot'> => (isBot ? { isBot } : {});

export interface Listing {
  readonly pullRequests: readonly PullRequest[];
  readonly branches: ReadonlyMap<string, string>;
  /** The branch that the stack itself deploys. */
  readonly ownBranch: string | undefined;
}

/** Returns what gets a preview, in order of precedence. A branch with a pull request gets only that one. */
export function selectHeads(
  options: PreviewOptions,
  { pullRequests, branches, ownBranch }: Listing,
): PreviewHead[] {
  const requests = pullRequests
    .filter(({ baseBranch }) => baseBranch === (options.baseBranch ?? baseBranch))
    .toSorted((a, b) => Number(a.isFork) - Number(b.isFork) || b.number - a.number);
  const covered = new Set([
    ownBranch,
    ...requests.filter(({ isFork }) => !isFork).map(({ branch }) => branch),
  ]);
  return [
    ...[...branches]
      .filter(
        ([branch]) => !covered.has(branch) && options.branches.some((each) => matchesPattern(each, branch)),
      )
      .map(([branch, commit]) => ({ branch, commit, ...markBot(isBotBranch(branch)) })),
    ...requests.map(({ number, title, author, url, isFork, isBot, branch, sha }) => ({
      branch: shorten(branch),
      commit: sha,
      ...markBot(isBot || isBotBranch(branch)),
      pullRequest: {
        number,
        title: shorten(title),
        author: shorten(author),
        url: url.slice(0, 1024),
        isFork,
      },
    })),
  ];
}

/** For a head that {@link selectHeads} has not returned: whether the settings exclude it, so that its absence needs no confirmation. */
export function isExcluded(
  options: PreviewOptions,
  listing: Listing,
  { pullRequest, branch }: PreviewHead,
): boolean {
  return pullRequest === undefined
    ? listing.branches.has(branch) || !options.branches.some((each) => matchesPattern(each, branch))
    : !options.pullRequests || listing.pullRequests.some(({ number }) => number === pullRequest.number);
}
