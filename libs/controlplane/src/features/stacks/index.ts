export { ComposeReader } from './compose-reader.ts';
export { dryRun, toBlockers } from './dry-run.ts';
export { parseCompose, type ParsedCompose } from './parse-compose.ts';
export { parseVariables } from './parse-variables.ts';
export { toPlan } from './plan-builder.ts';
export { withNetworkNames } from './readable-spec.ts';
export { ServicePlanner } from './service-planner.ts';
export { mergeTextEdit } from './spec-merge.ts';
export { unpackTexts } from './stack-snapshot.ts';
export { StackDeployer, type DeployResult } from './stack-deployer.ts';
export type { Requester, StackAuthorizer, StackPorts } from './stack-ports.ts';
export type { ImageProblems } from './image-warnings.ts';
export { ignoredNetworkWarnings, socketWarnings } from './stack-warnings.ts';
export {
  assertNoBlockers,
  recordVolumeWarnings,
  volumeProblems,
  type ServiceUpdate,
  type VolumeProblems,
} from './volume-problems.ts';
export { ReleaseController } from './release-controller.ts';
export { inProcessStackPorts } from './in-process-ports.ts';
export { StackMoveController, checkMove } from './move-controller.ts';
export { StackRestoreController } from './restore-controller.ts';
export { routeWarnings } from './route-warnings.ts';
export { settingWarnings } from './setting-warnings.ts';
export { sopsSeedsOf, toSopsIdentity } from './sops.ts';
