export {
  allocateNetwork,
  allocateService,
  allocateTask,
  recordAllocationError,
} from './allocator/allocate.ts';
export { reconcileIngressSubnets } from './allocator/ingress-subnets.ts';
export { assertOutsideOverlays, unknownHostAddresses } from './allocator/host-ranges.ts';
export { AddressAllocator } from './allocator/ipam.ts';
export { evaluateAutoscale, type AutoscaleEvaluation } from './autoscale/evaluate.ts';
export type { AutoscaleSamples } from './autoscale/observe.ts';
export type { AutoscaleHistory } from './autoscale/stabilize.ts';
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
} from './backups/health.ts';
export { backupNamePrefix, backupTimeOf, isOwnBackup, newBackupName } from './backups/names.ts';
export { lastCopiesIn, planRetention, type RetentionInput, type RetentionPlan } from './backups/retention.ts';
export { backupProblems } from './backups/problems.ts';
export {
  activeSchedules,
  destinationsOf,
  isDrillDue,
  isSameScope,
  stackExists,
  type BackupScope,
} from './backups/schedules.ts';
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
} from './backups/status.ts';
export { writingRevision } from './backups/writing-revision.ts';
export { dueBackup, newestBackupsFirst, nextBackupTime } from './backups/timing.ts';
export { certificateConfigOf, patchCertificateConfig } from './certificates/config.ts';
export { certificateIdOf, certificateUsage } from './certificates/demand.ts';
export {
  afterFailure,
  afterIssuance,
  challengeTypeOf,
  shouldOrderUnchecked,
  type AttemptFailure,
  type ChallengeType,
} from './certificates/outcome.ts';
export {
  applyCertificateChanges,
  planCertificates,
  type CertificateChange,
  type CertificatePlan,
} from './certificates/plan.ts';
export { preflightFailure, unsupportedHostFailure, type Probe } from './certificates/preflight.ts';
export { heldPreviewOrders } from './certificates/preview-orders.ts';
export { afterRenewalPoll, type RenewalInfo } from './certificates/renewal-info.ts';
export { certificateStatusOf, usedCertificates } from './certificates/status.ts';
export { forecastTasks } from './forecast/forecast.ts';

export { nodeTitle } from './nodes/node-name.ts';
export {
  outcomeOf,
  planOneOff,
  stopMessageOf,
  type OneOffClient,
  type OneOffStep,
} from './one-off/plan-one-off.ts';
export { runPreStart } from './pre-start/run-pre-start.ts';
export { preStartTasksOf, serviceNameOfGroup, stepGroupOf } from './pre-start/step-tasks.ts';
export { superviseSteps } from './pre-start/supervise-steps.ts';
export { fitsOf, hasLocalData } from './placement/fit.ts';
export { groupTasks, scheduleTasks } from './placement/schedule-tasks.ts';
export { ACCESS_ENTRIES_MAX } from './routes/access-entries.ts';
export { usersOfSecret } from './routes/basic-auth-users.ts';
export { routeOwnersOf, type StoredRouteOwner } from './routes/route-owners.ts';
export { ORPHAN_AFTER_MS } from './reaper/plan-reap.ts';
export { reapService, reapTasks, removeServiceIfEmpty } from './reaper/reap-service.ts';
export { advanceMoves } from './rebalance/advance.ts';
export { serviceStayReason } from './rebalance/movable.ts';
export {
  automaticInputKey,
  blockingFailures,
  planAutomatic,
  rebalanceStateOf,
  recentStarts,
} from './rebalance/automatic.ts';
export { applyTaskPlan } from './reconciler/apply-task-plan.ts';
export {
  continueScaleUp,
  addedReplicas,
  settledStateOf,
  reconcileSlots,
  type SettledService,
} from './reconciler/reconcile-incremental.ts';
export { reconcileService } from './reconciler/reconcile-service.ts';
export { hasRunningDependents } from './reconciler/reconcile-stopped.ts';
export { recordWait, blockingDependency, dependencyHold, startedTaskOf } from './reconciler/start-order.ts';
export {
  ROLLOUT,
  SERVICE,
  type PendingScaleUp,
  type ReconcileInput,
  type TaskPlan,
} from './reconciler/task-plan.ts';
export { runSchedule } from './schedules/run-schedule.ts';
export { scheduleSettingsOf } from './schedules/settings.ts';
export { specChange } from './tasks/spec-change.ts';
export { demandOf } from './scheduler/demand.ts';
export { NodeSet } from './scheduler/node-set.ts';
export { recordReport } from './tasks/proof.ts';
export { isMigration } from './tasks/run-state.ts';
export { isActive, isNodeReachable, isRetired } from './tasks/slot.ts';
export { isOnCrowdedNode } from './tasks/node-limit.ts';
export { isTaskCurrent } from './tasks/spec-change.ts';
export { advanceUpgrade, orderFor, packageOf } from './upgrade/advance.ts';
export { observeCluster, type UpgradeLeaderState } from './upgrade/observe-cluster.ts';
export { restoreBindings } from './volumes/restore-bindings.ts';
export { recordFoundData, syncFoundData } from './volumes/found-data.ts';
export { evictionOf, heldNodeOf } from './volumes/holds.ts';
export {
  RESERVATION_MS,
  applyInventories,
  dropSearchResults,
  recordDirectory,
  isRecovered,
  unsearchedDirectories,
  type Inventory,
} from './volumes/inventory.ts';
export {
  boundVolumes,
  isOnlyCopy,
  neededVolumeNames,
  removalRisk,
  volumeNeeds,
  type VolumeNeed,
} from './volumes/needed-volumes.ts';
export {
  assertNotInTransfer,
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
export { explainProblem, copyNodeState, isCopyLost } from './volumes/wait-reasons.ts';
export { isOverlay } from './allocator/ipam.ts';
export { volumeWarnings } from './volumes/warnings.ts';
export { hasFutureTimes, repairFutureTimes } from './clock/repair-times.ts';
export { planLostTasks } from './failover/lost-tasks.ts';
export {
  failoverStageOf,
  planFailover,
  type Absence,
  type FailoverPlan,
  type FailoverStage,
  type Hold,
} from './failover/plan-failover.ts';
export { startGate } from './failover/start-gates.ts';
export {
  digestSettingsOf,
  imageDigestOf,
  imageOfTask,
  recordImageDigest,
  withTagDigests,
} from './tasks/image-digests.ts';
export { DEFAULT_DEADLINE_MS, defaultDeadlineMs, ownDeadlineMs } from './tasks/update-deadline.ts';
export { syncDefaultOrder } from './routes/default-order.ts';
export { handoverWakeAtMs, settleHandover } from './routes/domain-handover.ts';
export { recordExpectedPorts, tcpPortsOf } from './routes/expected-ports.ts';
export { domainRanksOf, servedRoutesOf } from './routes/served-routes.ts';
export { portTargetOf, routeTargetOf, trafficSpecOf } from './routes/task-targets.ts';
export { goodStackRevisions } from './tasks/good-stack-revisions.ts';
export { newestBackupsOf, recordedBackups, type BackedUpVolume } from './volumes/copy-backups.ts';
export { UNIDENTIFIED_DATA, faultOf, problemOf } from './volumes/copy-problems.ts';
export { dueMarkOf } from './volumes/marks.ts';
export { restoreWarnings } from './volumes/restore-warnings.ts';
export { followData } from './volumes/succession.ts';
export {
  followTargets,
  sidecarEvictionOf,
  syncAwaitedSidecars,
  syncSidecarFields,
  targetTasksOf,
} from './reconciler/sidecar-targets.ts';
export { targetServiceOf } from './tasks/sidecars.ts';
export { quotaNodesOf } from './quota/headroom.ts';
export { needsIsolation } from './nodes/needs-isolation.ts';
export { transfersOf } from './volumes/transfer-groups.ts';
export { decideHook, nextVrrpHolderId } from './floating-ip/holder.ts';
export { exclusionOf, planMembers, proxyNodesOf, serverIdOf } from './floating-ip/members.ts';
export {
  LEASE_MANAGERS_MIN,
  expireLease,
  expiryDelayMs,
  extendLeases,
  hasExtendedLeases,
  hasUnknownLeases,
  isLeaseHolder,
  setUnknownLeases,
} from './failover/leases.ts';
export { planSets, usesVolumeSets } from './replication/plan-sets.ts';
export { FAILOVER_DELAY_MS } from './replication/promotion.ts';
export { dueRoles, type RoleAssignment } from './replication/set-roles.ts';
export {
  activeStandbys,
  reportOf,
  servicesOfSet,
  setOf,
  transferOfSet,
  type SetReport,
  type SetReports,
} from './replication/sets.ts';
export {
  decideSleep,
  reportedUntilMs,
  sleepObstacles,
  type ProxyActivity,
  type SleepDecision,
} from './sleep/decide-sleep.ts';
export { sleepGroupsOf, wakeGroup, type SleepGroup } from './sleep/sleep-groups.ts';
export { advanceStage, type StageDecision, type StageTraffic } from './staged/advance-stage.ts';
export type { RevisionTraffic } from './staged/canary-analysis.ts';
export { keptRestrictionWarnings } from './routes/restrictions.ts';
export { retainedImages } from './tasks/retained-images.ts';
export { hasMeshPorts } from './tasks/task-ports.ts';
export { seatedSetsOf } from './staged/task-sets.ts';
