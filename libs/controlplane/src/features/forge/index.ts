export { sendJson } from '../../transport/json-request.ts';
export { openForge } from './forge-client.ts';
export { retryAtMsOf } from './rate-limit.ts';
export { forgeRepositoryOf } from './repository.ts';
export type { CommitStatus, Forge, ForgeKind, ForgeRepository, PullRequest } from './forge.ts';
export { isBotBranch } from './bots.ts';
