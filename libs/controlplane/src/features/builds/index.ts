export { readBuildMessages } from './build-messages.ts';
export { assertCanBuild, chooseBuildNode } from './build-node.ts';
export { restrictionsOf, type BuildPermissions } from './build-restrictions.ts';
