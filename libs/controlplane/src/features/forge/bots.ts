// A bot pushes to the repository itself, but the dependencies that it proposes are unreviewed.

/** Gitea does not mark bots, and a self-hosted Renovate has an ordinary account on any server. */
const BOT_NAME =
  /(?:^|[-_.[])bot(?:$|[-_.\]\d])|renovate|dependabot|^service_account_|^(?:gitea|forgejo)-actions$/i;
const BOT_BRANCH = /^(?:renovate\/|dependabot[/-]|depfu\/|snyk-(?:fix|upgrade)-)/;

export const isBotName = (login: string): boolean => BOT_NAME.test(login);

/** Whether a branch has the default prefix of a dependency bot, which may use the token of a user. */
export const isBotBranch = (branch: string): boolean => BOT_BRANCH.test(branch);
