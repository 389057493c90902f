export { parseGitAddress } from './git-address.ts';
export type { GitSettings } from './git-deployer.ts';
export { GitSyncController } from './git-sync-controller.ts';
export type { AddressCheck } from './git/git-proxy.ts';
export { GitRepository } from './git/git-repository.ts';
export type { GitOpsPorts, Repository } from './gitops-ports.ts';
export { invalidField } from './invalid-field.ts';
export { INITIAL_POLL_STATE, nextPollMs, type PollState } from './poll-schedule.ts';
export { readStackText } from './stack-files.ts';
