export { readBuildMessages } from './build-messages.ts';
export { assertCanBuild } from './build-node.ts';
export { admitBuild } from './build-quota.ts';
export { restrictionsOf, type BuildPermissions } from './build-restrictions.ts';
