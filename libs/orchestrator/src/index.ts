export {
  allocateNetwork,
  allocateService,
  allocateTask,
  recordAllocationError,
} from './placement/allocator/allocate.ts';
export { reconcileIngressSubnets } from './placement/allocator/ingress-subnets.ts';
export { assertOutsideOverlays, unknownHostAddresses } from './placement/allocator/host-ranges.ts';
export { AddressAllocator } from './placement/allocator/ipam.ts';
export { evaluateAutoscale, type AutoscaleEvaluation } from './features/autoscale/evaluate.ts';
export type { AutoscaleSamples } from './features/autoscale/observe.ts';
export type { AutoscaleHistory } from './features/autoscale/stabilize.ts';
export {
  hookFailure,
  isGoodBackup,
  backupErrorOf,
  backupStateOf,
  damageOf,
  drillErrors,
  withDamage,
  missingBackupParts,
  withCheckResult,
  type BackupDamage,
  type BackupResult,
} from './features/backups/health.ts';
export { backupNamePrefix, backupTimeOf, isOwnBackup, newBackupName } from './features/backups/names.ts';
export {
  lastCopiesIn,
  planRetention,
  type RetentionInput,
  type RetentionPlan,
} from './features/backups/retention.ts';
export { backupProblems } from './features/backups/problems.ts';
export {
  activeSchedules,
  destinationsOf,
  isDrillDue,
  isSameScope,
  stackExists,
  type BackupScope,
} from './features/backups/schedules.ts';
export {
  backupNamesIn,
  backupStatusOf,
  describeBackups,
  newerBackupResult,
  withStoredFiles,
  type BackupStatus,
  type DestinationContents,
  type StoredImageCopy,
  type StoredVolumeCopy,
} from './features/backups/status.ts';
export { writingRevision } from './features/backups/writing-revision.ts';
export { dueBackup, newestBackupsFirst, nextBackupTime } from './features/backups/timing.ts';
export { certificateConfigOf, patchCertificateConfig } from './features/certificates/config.ts';
export { certificateIdOf, certificateUsage } from './features/certificates/demand.ts';
export {
  afterFailure,
  afterIssuance,
  challengeTypeOf,
  shouldOrderUnchecked,
  type AttemptFailure,
  type ChallengeType,
} from './features/certificates/outcome.ts';
export {
  applyCertificateChanges,
  planCertificates,
  type CertificateChange,
  type CertificatePlan,
} from './features/certificates/plan.ts';
export { preflightFailure, unsupportedHostFailure, type Probe } from './features/certificates/preflight.ts';
export { heldPreviewOrders } from './features/certificates/preview-orders.ts';
export { afterRenewalPoll, type RenewalInfo } from './features/certificates/renewal-info.ts';
export { certificateStatusOf, usedCertificates } from './features/certificates/status.ts';
export { forecastTasks } from './features/forecast/forecast.ts';

export { nodeTitle } from './core/tasks/node-name.ts';
export {
  outcomeOf,
  planOneOff,
  stopMessageOf,
  type OneOffClient,
  type OneOffStep,
} from './features/one-off/plan-one-off.ts';
export { runPreStart } from './features/pre-start/run-pre-start.ts';
export { preStartTasksOf, serviceNameOfGroup, stepGroupOf } from './features/pre-start/step-tasks.ts';
export { superviseSteps } from './features/pre-start/supervise-steps.ts';
export { fitsOf, hasLocalData } from './storage/placing/fit.ts';
export { groupTasks, scheduleTasks } from './storage/placing/schedule-tasks.ts';
export { ACCESS_ENTRIES_MAX } from './features/routes/access-entries.ts';
export { usersOfSecret } from './features/routes/basic-auth-users.ts';
export { routeOwnersOf, type StoredRouteOwner } from './features/routes/route-owners.ts';
export { ORPHAN_AFTER_MS } from './core/reaper/plan-reap.ts';
export { reapService, reapTasks, removeServiceIfEmpty } from './core/reaper/reap-service.ts';
export { advanceMoves } from './features/rebalance/advance.ts';
export { serviceStayReason } from './features/rebalance/movable.ts';
export {
  automaticInputKey,
  blockingFailures,
  planAutomatic,
  rebalanceStateOf,
  recentStarts,
} from './features/rebalance/automatic.ts';
export { applyTaskPlan } from './core/slots/apply-task-plan.ts';
export {
  continueScaleUp,
  addedReplicas,
  settledStateOf,
  reconcileSlots,
  type SettledService,
} from './core/rollout/reconcile-incremental.ts';
export { reconcileService } from './features/services/reconcile-service.ts';
export { hasRunningDependents } from './features/dependencies/reconcile-stopped.ts';
export {
  recordWait,
  blockingDependency,
  dependencyHold,
  startedTaskOf,
} from './features/dependencies/start-order.ts';
export {
  ROLLOUT,
  SERVICE,
  type PendingScaleUp,
  type ReconcileInput,
  type TaskPlan,
} from './core/slots/task-plan.ts';
export { runSchedule } from './features/schedules/run-schedule.ts';
export { scheduleSettingsOf } from './core/cron/schedule-settings.ts';
export { specChange } from './core/tasks/spec-change.ts';
export { demandOf } from './placement/scheduler/demand.ts';
export { NodeSet } from './placement/scheduler/node-set.ts';
export { recordReport } from './core/tasks/proof.ts';
export { isMigration } from './core/revisions/run-state.ts';
export { isActive, isNodeReachable, isRetired } from './core/tasks/slot.ts';
export { isOnCrowdedNode } from './core/tasks/node-limit.ts';
export { isTaskCurrent } from './core/tasks/spec-change.ts';
export { advanceUpgrade, orderFor, packageOf } from './admin/upgrades/advance.ts';
export { observeCluster, type UpgradeLeaderState } from './admin/upgrades/observe-cluster.ts';
export { restoreBindings } from './storage/copies/restore-bindings.ts';
export { recordFoundData, syncFoundData } from './storage/copies/found-data.ts';
export { evictionOf, heldNodeOf } from './storage/copies/holds.ts';
export {
  RESERVATION_MS,
  applyInventories,
  dropSearchResults,
  recordDirectory,
  isRecovered,
  unsearchedDirectories,
  type Inventory,
} from './storage/bindings/inventory.ts';
export {
  boundVolumes,
  isOnlyCopy,
  neededVolumeNames,
  removalRisk,
  volumeNeeds,
  type VolumeNeed,
} from './storage/bindings/needed-volumes.ts';
export {
  assertNotInTransfer,
  lastNodeName,
  overlappingTransfer,
  repinWarnings,
  servicesOfTransfer,
} from './storage/copies/transfer-plan.ts';
export {
  enterPhase,
  expiredTransfers,
  nextTransferStep,
  stepAfterFailure,
  type TransferStep,
} from './storage/transfers/transfer-steps.ts';
export { VolumeIndex, isFailoverEnabled } from './storage/copies/volume-index.ts';
export { explainProblem, copyNodeState, isCopyLost } from './storage/copies/wait-reasons.ts';
export { isOverlay } from './placement/allocator/ipam.ts';
export { volumeWarnings } from './storage/warnings/warnings.ts';
export { hasFutureTimes, repairFutureTimes } from './admin/cluster/repair-times.ts';
export { planLostTasks } from './core/failover/lost-tasks.ts';
export {
  failoverStageOf,
  planFailover,
  type Absence,
  type FailoverPlan,
  type FailoverStage,
  type Hold,
} from './core/failover/plan-failover.ts';
export { startGate } from './core/failover/start-gates.ts';
export {
  digestSettingsOf,
  imageDigestOf,
  imageOfTask,
  recordImageDigest,
  withTagDigests,
} from './features/images/image-digests.ts';
export { DEFAULT_DEADLINE_MS, defaultDeadlineMs, ownDeadlineMs } from './core/tasks/update-deadline.ts';
export { syncDefaultOrder } from './features/routes/default-order.ts';
export { handoverWakeAtMs, settleHandover } from './features/routes/domain-handover.ts';
export { recordExpectedPorts, tcpPortsOf } from './features/routes/expected-ports.ts';
export { domainRanksOf, servedRoutesOf } from './features/routes/served-routes.ts';
export { portTargetOf, routeTargetOf, trafficSpecOf } from './features/routes/task-targets.ts';
export { goodStackRevisions } from './core/revisions/good-stack-revisions.ts';
export { newestBackupsOf, recordedBackups, type BackedUpVolume } from './storage/copies/copy-backups.ts';
export { UNIDENTIFIED_DATA, faultOf, problemOf } from './storage/copies/copy-problems.ts';
export { dueMarkOf } from './storage/copies/marks.ts';
export { restoreWarnings } from './storage/transfers/restore-warnings.ts';
export { followData } from './storage/bindings/succession.ts';
export {
  followTargets,
  sidecarEvictionOf,
  syncAwaitedSidecars,
  syncSidecarFields,
  targetTasksOf,
} from './features/sidecars/sidecar-targets.ts';
export { targetServiceOf } from './core/tasks/sidecars.ts';
export { quotaNodesOf } from './placement/quota/headroom.ts';
export { needsIsolation } from './features/networks/needs-isolation.ts';
export { transfersOf } from './storage/copies/transfer-groups.ts';
export { decideHook, nextVrrpHolderId } from './features/floating-ip/holder.ts';
export { exclusionOf, planMembers, proxyNodesOf, serverIdOf } from './features/floating-ip/members.ts';
export {
  LEASE_MANAGERS_MIN,
  expireLease,
  expiryDelayMs,
  extendLeases,
  hasExtendedLeases,
  hasUnknownLeases,
  isLeaseHolder,
  setUnknownLeases,
} from './core/failover/leases.ts';
export { planSets, usesVolumeSets } from './storage/replication/plan-sets.ts';
export { FAILOVER_DELAY_MS } from './storage/replication/promotion.ts';
export { dueRoles, type RoleAssignment } from './storage/replication/set-roles.ts';
export {
  activeStandbys,
  reportOf,
  servicesOfSet,
  setOf,
  transferOfSet,
  type SetReport,
  type SetReports,
} from './storage/replication/sets.ts';
export {
  decideSleep,
  reportedUntilMs,
  sleepObstacles,
  type ProxyActivity,
  type SleepDecision,
} from './features/sleep/decide-sleep.ts';
export { sleepGroupsOf, wakeGroup, type SleepGroup } from './features/sleep/sleep-groups.ts';
export { advanceStage, type StageDecision, type StageTraffic } from './features/canary/advance-stage.ts';
export type { RevisionTraffic } from './features/canary/canary-analysis.ts';
export { keptRestrictionWarnings } from './features/routes/restrictions.ts';
export { retainedImages } from './features/images/retained-images.ts';
export { hasMeshPorts } from './core/tasks/task-ports.ts';
export { seatedSetsOf } from './features/canary/task-sets.ts';
