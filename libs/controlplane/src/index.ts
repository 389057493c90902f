export type { BackupStorage } from './backups/backup-storage.ts';
export { RepeatedUses, credentialEntry, type CredentialUse } from './credential-audit.ts';
export { theBackupPlan } from './backups/backup-jobs.ts';
export { ClusterBackups } from './backups/cluster-backups.ts';
export { HostClient } from './broker/host-client.ts';
export { createControlPlane } from './control-plane.ts';
export type { ControlPlaneOptions, LoopPorts } from './control-plane-options.ts';
export type { Measured, UsageView } from './dispatcher/usage-book.ts';
export { ImageBook } from './images/image-book.ts';
export { ImageNames } from './images/image-names.ts';
export type { LeaderDuty } from './leadership.ts';
export { ControlLoops, type ControlLoopPorts, type LoopLog } from './loops/control-loops.ts';
export { openBackup, sealBackup } from './recovery/backup-file.ts';
export { isLocked, unlockFolder } from './recovery/locked-folder.ts';
export { managerAdvice } from './recovery/manager-advice.ts';
export { processTimers } from './process-timers.ts';
export { assertVolumesKnown, type NodeVolumes } from './recovery/node-volumes.ts';
export { replaceUnlockKey, settleUnlockKey } from './recovery/unlock-key.ts';
export type {
  AuditDraft,
  Backup,
  ControlPlane,
  ControlPlaneStatus,
  EventDraft,
  ForwardedAnswer,
  ForwardedRequest,
  ForwardedRequestHandler,
  ManagerInfo,
  ServerCertificate,
  UpdateContext,
  UpdateResult,
} from './control-plane-api.ts';
export { neededImages } from './images/needed-images.ts';
export { PackageShelf, type PackageState } from './upgrades/package-shelf.ts';
export { USAGE_FIGURES, type UsageFigure, type UsageKind } from './usage-history/shapes.ts';
export { UsageHistory, type UsageChanges } from './usage-history/usage-history.ts';
export { UsageSteps } from './usage-history/usage-steps.ts';
export { streamFileDurably } from './wal/durable-file.ts';
export type { StreamChannel, StreamInput, StreamItem, StreamRequest } from './stream-api.ts';
export {
  type HostAnswer,
  type HostContainer,
  type HostImage,
  type HostQuestion,
  type HostStreamOpen,
  type HostUser,
  type HostVolume,
  type ShellPlace,
} from '@skep/wire';
// What the edge needs of the store's types; it does not import the store itself.
export type {
  AppliedEntry,
  Kind,
  NewObject,
  ObjectOf,
  PatchFields,
  ReadTx,
  StoreEvent,
  Subscription,
  WatchOptions,
  WatchResult,
  WriteTx,
} from '@skep/store';
// The commands of the API, as transactions for `ControlPlane.update`.
export {
  changeStackGit,
  followedGit,
  NodeSet,
  STACK_LABEL,
  VolumeIndex,
  assertNotInTransfer,
  cancelTransfer,
  canTransfer,
  copiesOnNode,
  copyNodeState,
  endRecovery,
  forgetVolume,
  isFailoverEnabled,
  lastNodeName,
  moveNodeVolumes,
  moveVolume,
  overlappingTransfer,
  recoverVolumes,
  repinWarnings,
  resolveTransfer,
  restoreVolume,
  servicesOfTransfer,
  useVolume,
  type StartedTransfers,
  assertVersion,
  beginUpgrade,
  cancelUpgrade,
  createApiToken,
  createConfig,
  createNetwork,
  createSecret,
  createService,
  createSession,
  createUser,
  deployStack,
  deployStackBatch,
  endSessions,
  extendSession,
  forecastTasks,
  isGoodBackup,
  missingBackupParts,
  nextBackupTime,
  formerNameOf,
  fitsOf,
  hasLocalData,
  giveServiceLogin,
  isEnded,
  isTaskCurrent,
  isUnknownToLeader,
  loginsFor,
  nodeTitle,
  objectsOfStack,
  pauseRollout,
  planOf,
  type DeployStackInput,
  type StackPayload,
  removeApiToken,
  removeBackupPlan,
  removeConfig,
  removeLogin,
  removeEndedAccess,
  removeNetwork,
  removeNotificationChannel,
  removeSecret,
  removeService,
  removeSession,
  removeStack,
  removeStackBatch,
  removeUser,
  resolveConfig,
  resolveNetwork,
  resolveApiToken,
  resolveNode,
  resolveSecret,
  resolveService,
  resolveStack,
  resolveTask,
  resolveUser,
  restartService,
  resumeRollout,
  resumeUpgrade,
  rollbackService,
  rotatePayload,
  scaleService,
  servicesBehind,
  setBackupPlan,
  setLogin,
  setNotificationChannel,
  setNotified,
  setPasswordLink,
  setSetupLink,
  strangeHostAddresses,
  theCluster,
  theUpgrade,
  updateCluster,
  updateConfig,
  updateNode,
  updateSecret,
  updateService,
  updateUser,
  volumeWarnings,
  type ControlEnv,
  type NodeFit,
  type RotatedPayload,
  type StackChange,
  type UpgradePlan,
} from '@skep/orchestrator';
export { ENTRY_BYTES_MAX } from '@skep/store';
