export { allocateNetwork, allocateService, allocateTask } from './allocator/allocate.ts';
export { unknownHostAddresses } from './allocator/host-ranges.ts';
export { AddressAllocator } from './allocator/ipam.ts';
export { ingressNetwork } from './allocator/vip.ts';
export {
  copyHealthOf,
  hookFailure,
  isGoodBackup,
  missingBackupParts,
  withCheckResult,
  type BackupDamage,
  type BackupResult,
} from './backups/health.ts';
export { backupNamePrefix, backupTimeOf, isOwnBackup, newBackupName } from './backups/names.ts';
export {
  lastCopiesIn,
  planRetention,
  type RetentionInput,
  type StoredImageCopy,
  type StoredVolumeCopy,
} from './backups/retention.ts';
export { dueBackup, nextBackupTime } from './backups/timing.ts';
export {
  createApiToken,
  createSession,
  createUser,
  revokeSessions,
  extendSession,
  isSessionExpired,
  removeApiToken,
  removeExpiredSessions,
  removeSession,
  removeUser,
  setPasswordLink,
  updateUser,
  type CreateApiTokenInput,
  type CreateSessionInput,
  type CreateUserInput,
  type UpdateUserInput,
} from './control/access.ts';
export {
  setAttachments,
  type AttachmentResult,
  type NodeContainer,
  type AttachmentRequest,
} from './control/attachment.ts';
export {
  BACKUP_RECORDS_MAX,
  backupResultOf,
  updateBackupRecords,
  recordBackup,
  removeBackupPlan,
  setBackupPlan,
} from './control/backup.ts';
export {
  createCluster,
  setJoinTokens,
  setSetupLink,
  requireCluster,
  updateCluster,
  type UpdateClusterInput,
} from './control/cluster.ts';
export {
  setServiceCredentials,
  credentialsFor,
  removeRegistryCredentials,
  setRegistryCredentials,
} from './control/credentials.ts';
export { assertVersion, type ControlEnv } from './control/env.ts';
export { createNetwork, removeNetwork } from './control/network.ts';
export { removeNode, updateNode, type RemoveNodeInput, type UpdateNodeInput } from './control/node.ts';
export { removeNotificationChannel, setNotificationChannel, setNotified } from './control/notification.ts';
export { originalNameOf } from './control/payload-versions.ts';
export {
  createConfig,
  createSecret,
  removeConfig,
  removeSecret,
  updateConfig,
  updateSecret,
  type UpdatePayloadInput,
} from './control/payload.ts';
export {
  resolveConfig,
  resolveNetwork,
  resolveApiToken,
  resolveNode,
  resolveSecret,
  resolveService,
  resolveStack,
  resolveTask,
  resolveUser,
} from './control/resolve.ts';
export { pauseRollout, resumeRollout, type RolloutInput } from './control/rollout.ts';
export {
  rotatePayload,
  servicesOnOldVersions,
  type RotatedPayload,
  type RotatePayloadInput,
} from './control/rotate-payload.ts';
export {
  createService,
  removeService,
  restartService,
  rollbackService,
  scaleService,
  updateService,
  type ServiceTarget,
  type UpdateServiceInput,
} from './control/service.ts';
export { changeStackGit, requireStackGit } from './control/stacks/stack-git.ts';
export type { StackChange } from './control/stacks/stack-service.ts';
export {
  STACK_LABEL,
  deployStack,
  deployStackBatch,
  objectsOfStack,
  putStack,
  removeStack,
  removeStackBatch,
  type DeployStackInput,
  type DeployStackResult,
  type PutStackInput,
  type StackPayload,
} from './control/stacks/stack.ts';
export {
  beginUpgrade,
  cancelUpgrade,
  isInstalling,
  isUnknownToLeader,
  planClusterUpgrade,
  replaceUpgrade,
  resumeUpgrade,
  latestUpgrade,
  type UpgradeInput,
} from './control/upgrade.ts';
export { recoverVolumes, restoreVolume } from './control/volumes/volume-restore.ts';
export {
  cancelTransfer,
  moveNodeVolumes,
  moveVolume,
  resolveTransfer,
  type StartedTransfers,
} from './control/volumes/volume-transfer.ts';
export {
  beginRecovery,
  copiesOnNode,
  endRecovery,
  forgetVolume,
  useVolume,
} from './control/volumes/volume.ts';
export { forecastTasks } from './forecast/forecast.ts';
export { canStoreRolloutState } from './nodes/manager-level.ts';
export { nodeTitle } from './nodes/node-name.ts';
export { fitsOf, hasLocalData, type NodeFit } from './placement/fit.ts';
export { groupTasks, scheduleTasks, type TaskGroup } from './placement/schedule-tasks.ts';
export { ORPHAN_AFTER_MS } from './reaper/plan-reap.ts';
export { reapService, reapTasks, removeServiceIfEmpty } from './reaper/reap-service.ts';
export { applyTaskPlan } from './reconciler/apply-task-plan.ts';
export {
  continueScaleUp,
  isSettled,
  reconcileSlots,
  type RolloutProgress,
} from './reconciler/reconcile-incremental.ts';
export { reconcileService } from './reconciler/reconcile-service.ts';
export { recordWait, blockingDependency } from './reconciler/start-order.ts';
export type { PendingScaleUp, ReconcileInput, TaskPlan } from './reconciler/task-plan.ts';
export { demandOf, type Demand } from './scheduler/demand.ts';
export type { Explanation } from './scheduler/explain.ts';
export { NodeSet } from './scheduler/node-set.ts';
export { scheduleGroup, type GroupResult } from './scheduler/schedule.ts';
export { isAlive, isActive } from './tasks/slot.ts';
export { isTaskCurrent, specChange, type SpecChange } from './tasks/spec-change.ts';
export { advanceUpgrade, orderFor, packageOf } from './upgrade/advance.ts';
export { observeCluster, type UpgradeLeaderState } from './upgrade/observe-cluster.ts';
export type { UpgradePlan } from './upgrade/plan.ts';
export { adoptTasks } from './volumes/adopt.ts';
export { evictionOf, heldNodeOf } from './volumes/holds.ts';
export {
  RESERVATION_MS,
  applyInventories,
  dropSearchResults,
  recordDirectory,
  isRecovered,
  rewriteVolumeRecords,
  unsearchedDirectories,
  type Inventory,
} from './volumes/inventory.ts';
export {
  assertNotInTransfer,
  canTransfer,
  lastNodeName,
  overlappingTransfer,
  repinWarnings,
  servicesOfTransfer,
} from './volumes/transfer-plan.ts';
export {
  enterPhase,
  expiredTransfers,
  nextTransferStep,
  stepAfterFailure,
  type TransferStep,
} from './volumes/transfer-steps.ts';
export { VolumeIndex, isFailoverEnabled } from './volumes/volume-index.ts';
export { copyNodeState, isCopyLost } from './volumes/wait-reasons.ts';
export { volumeWarnings } from './volumes/warnings.ts';
