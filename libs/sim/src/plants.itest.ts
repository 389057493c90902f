import { describe, expect, test } from 'vitest';

import { ALL_PLANTS, type Plant } from './core/plants.ts';
import { runWorld, type World } from './run-world.ts';

/** Number of seeds to try if the recorded one no longer detects the bug. Any code change alters what a seed does. */
const SEEDS_MAX: Readonly<Record<World, number>> = {
  raft: 100,
  swarm: 8,
  storage: 12,
  controllers: 12,
  schedules: 8,
  stacks: 8,
  oneoff: 8,
  sso: 4,
  sidecars: 8,
  prestart: 8,
  rebalance: 8,
  ca: 12,
  releases: 30,
  outages: 12,
  audit: 8,
  pools: 8,
  moves: 8,
  quotas: 8,
  combined: 12,
};

/**
 * For each planted bug, a seed that detects it and the violated invariant. `npm run sim -- --plant NAME` finds a new
 * seed.
 */
const DETECTIONS: Readonly<Record<Plant, readonly [World, number, string]>> = {
  forgetVote: ['raft', 60, 'anytime_oneVotePerTerm'],
  sendBeforeWrite: ['raft', 57, 'anytime_committedIsKept'],
  selfAckBeforeWrite: ['raft', 6, 'anytime_committedIsKept'],
  loseWriteOnCrash: ['raft', 6, 'anytime_committedIsKept'],
  truncateNothing: ['raft', 7, 'anytime_committedIsKept'],
  applyTwice: ['raft', 1, 'anytime_digestsEqual'],
  skipEntry: ['raft', 1, 'anytime_digestsEqual'],
  ignoreLogOnVote: ['raft', 7, 'anytime_committedIsKept'],
  skipLogMatchCheck: ['raft', 5, 'anytime_committedIsKept'],
  commitOldTermByCounting: ['raft', 207, 'anytime_committedIsKept'],
  readWithoutQuorum: ['raft', 7, 'anytime_readsAreLinearizable'],
  acceptDamage: ['raft', 6, 'anytime_damageIsRefused'],
  forgetNewEpoch: ['raft', 63, 'eventually_oneGroup'],
  ignoreRemoval: ['raft', 5, 'eventually_oneGroup'],
  applyUsesClock: ['swarm', 1, 'anytime_digestsEqual'],
  startBeforeOldEnds: ['swarm', 1, 'anytime_slotRunsOne'],
  updaterIgnoresParallelism: ['swarm', 13, 'anytime_updatePolicyHolds'],
  allocatorIgnoresClaim: ['swarm', 3, 'eventually_servicesConverge'],
  loseIncrement: ['swarm', 1, 'eventually_servicesConverge'],
  ackBeforeCommit: ['swarm', 1, 'eventually_servicesConverge'],
  forgetContainers: ['swarm', 6, 'finally_nothingLeaked'],
  leakContainers: ['swarm', 3, 'finally_nothingLeaked'],
  restartEndedTask: ['swarm', 9, 'anytime_taskRunsOnce'],
  reviveTask: ['swarm', 1, 'eventually_servicesConverge'],
  keepDemoted: ['swarm', 12, 'eventually_rolesAreTaken'],
  networkGoesFirst: ['swarm', 4, 'anytime_networkOutlivesTask'],
  forgetReplaced: ['swarm', 1, 'anytime_slotRunsOne'],
  forgetVolumes: ['storage', 5, 'anytime_taskHasItsData'],
  skipFinalPass: ['storage', 5, 'anytime_newestCopyIsUsed'],
  forgetLineage: ['storage', 68, 'anytime_newestCopyIsUsed'],
  allowConcurrentWrites: ['storage', 3, 'anytime_oneWriterPerSlot'],
  discardDeletesSource: ['storage', 5, 'anytime_lastCopyIsKept'],
  stallPull: ['storage', 5, 'eventually_transfersEnd'],
  keepStaging: ['storage', 1, 'finally_stagingIsGone'],
  hideSnapshotError: ['storage', 5, 'anytime_goodBackupRestores'],
  pruneWholeBackups: ['storage', 5, 'anytime_newestBackupIsKept'],
  skipStackCommit: ['storage', 13, 'anytime_stackDataIsNotMixed'],
  keepStackRevision: ['storage', 12, 'anytime_revisionMatchesData'],
  forgetScratch: ['storage', 9, 'finally_scratchIsGone'],
  forgetSentAlerts: ['controllers', 2, 'anytime_oneAlertPerIncident'],
  forgetQueuedAlerts: ['controllers', 2, 'eventually_alertsAreDelivered'],
  sendAlertBeforeCommit: ['controllers', 1, 'anytime_alertIsRecordedFirst'],
  ignoreSendFailure: ['controllers', 8, 'eventually_alertsAreDelivered'],
  followerSamplesUsage: ['controllers', 1, 'anytime_onlyLeaderSamples'],
  discardFetchedUsage: ['controllers', 1, 'anytime_newLeaderHasHistory'],
  discardUsageBackfill: ['controllers', 19, 'eventually_usageIsReplicated'],
  forgetInstallation: ['controllers', 6, 'anytime_upgradeLimitHolds'],
  noTakeover: ['controllers', 1, 'eventually_upgradeCompletes'],
  forgetDeployedCommit: ['controllers', 2, 'anytime_oneDeployPerCommit'],
  fetchFromStaleMirror: ['controllers', 2, 'anytime_commitsDeployInOrder'],
  deposedLeaderAcksWebhook: ['controllers', 48, 'anytime_webhookReachesLeader'],
  buildPreviousCommit: ['controllers', 1, 'anytime_imagesMatchCommit'],
  missHeadCommit: ['controllers', 1, 'eventually_headIsDeployed'],
  forgetWatchedDigests: ['controllers', 7, 'anytime_oneUpdatePerDigest'],
  watchIgnoresUpdates: ['controllers', 6, 'anytime_watchWaitsForUpdate'],
  missingUsageIsIdle: ['controllers', 5, 'anytime_noScaleDownWithoutMetrics'],
  skipScalingWindow: ['controllers', 6, 'anytime_downWindowIsRespected'],
  autoscaleIgnoresUpdates: ['controllers', 12, 'anytime_autoscaleWaitsForUpdate'],
  autoscaleAsUserChange: ['controllers', 5, 'anytime_autoscaleKeepsRollback'],
  redeployResetsCount: ['controllers', 5, 'anytime_redeployKeepsCount'],
  forgetPendingOrder: ['controllers', 1, 'anytime_oneOrderPerHost'],
  useOrderBeforeCommit: ['controllers', 1, 'anytime_orderIsStoredFirst'],
  forgetBackoff: ['controllers', 1, 'anytime_backoffIsRespected'],
  ignoreRevocation: ['controllers', 1, 'anytime_revokedIsReplaced'],
  renewTooLate: ['controllers', 1, 'anytime_renewedBeforeExpiry'],
  dropRotatedToken: ['sso', 1, 'anytime_refreshTokenIsUsedOnce'],
  forgetSidecars: ['sidecars', 1, 'anytime_sidecarStopsWithTarget'],
  forgetRunningSteps: ['prestart', 1, 'anytime_oneStepRuns'],
  ignorePreStart: ['prestart', 1, 'anytime_stepsPrecedeTasks'],
  forgetOneOffTasks: ['oneoff', 2, 'eventually_oneOffTasksAreRemoved'],
  missDisconnect: ['oneoff', 1, 'eventually_oneOffTasksAreRemoved'],
  loopsSeeOneOffTasks: ['oneoff', 1, 'anytime_oneOffIsNoReplica'],
  moveIgnoresMounts: ['rebalance', 1, 'anytime_dataBoundTaskStays'],
  forgetMoveBudget: ['rebalance', 3, 'anytime_moveBudgetHolds'],
  moveStopsFirst: ['rebalance', 4, 'anytime_movingSlotHasRunningTask'],
  skipOfflineNodes: ['ca', 1, 'anytime_nodesTrustEachOther'],
  skipRetirePhase: ['ca', 1, 'anytime_oldRootIsUntrusted'],
  failoverStallsRotation: ['ca', 1, 'eventually_caRotationEnds'],
  forgetTick: ['schedules', 1, 'anytime_oneRunPerTick'],
  startUnrecordedRun: ['schedules', 1, 'anytime_runIsRecordedFirst'],
  dropNextTick: ['schedules', 1, 'eventually_schedulesContinue'],
  ignoreStop: ['stacks', 1, 'anytime_stoppedStackStartsNothing'],
  runRestoredJob: ['stacks', 1, 'anytime_rollbackRunsNoMigration'],
  ignoreDependents: ['stacks', 1, 'anytime_dependentsStopFirst'],
  stopBeforePrepared: ['releases', 1, 'anytime_healthyTaskStays'],
  ignoreStartFirst: ['releases', 1, 'anytime_healthyTaskStays'],
  restartWithFailedRelease: ['releases', 2, 'eventually_lastGoodServes'],
  rollBackToUnserved: ['releases', 7, 'anytime_rollbackTargetServed'],
  rollbackWaitsForJob: ['releases', 4, 'anytime_rollbackDoesNotWait'],
  rerunOldMigration: ['releases', 4, 'anytime_noOldMigration'],
  skipMigration: ['releases', 1, 'anytime_migrationRunsFirst'],
  ignoreDeadline: ['releases', 14, 'eventually_updateHasOutcome'],
  retryWithoutDelay: ['releases', 6, 'anytime_noHotLoop'],
  neverComplete: ['releases', 1, 'eventually_goodReleaseGoesLive'],
  skipFailedAuditBatch: ['audit', 1, 'anytime_auditInOrder'],
  everySurvivorSends: ['outages', 1, 'anytime_oneQuorumAlert'],
  forgetOutage: ['outages', 5, 'eventually_quorumAlertResolves'],
  ignoreSilences: ['outages', 1, 'anytime_silenceHolds'],
  skipQuorumCheck: ['outages', 1, 'anytime_heartbeatNeedsQuorum'],
  renameWithoutFinalPass: ['moves', 1, 'anytime_newestCopyIsUsed'],
  skipQuotaFence: ['quotas', 1, 'anytime_quotaIsNotExceeded'],
  releaseUsedSubnet: ['pools', 1, 'anytime_nothingGivenTwice'],
  stopLostTasks: ['combined', 1, 'anytime_healthyTaskStays'],
  preferReplacement: ['combined', 1, 'anytime_originalIsKept'],
  ignorePeers: ['combined', 1, 'anytime_reachableNodeKeepsTasks'],
  skipHold: ['combined', 4, 'anytime_massSilenceIsHeld'],
  replaceSingleWriter: ['combined', 1, 'anytime_atMostOneRuns'],
  reportOnlyChanges: ['combined', 2, 'eventually_viewMatchesEngines'],
};

describe('detects the planted bug', () => {
  test.each(ALL_PLANTS)(
    '%s',
    async (plant) => {
      const [world, seed, property] = DETECTIONS[plant];
      const others = Array.from({ length: SEEDS_MAX[world] }, (_value, i) => i + 1);
      // A bug may violate different invariants with different seeds. The expected one must be among them.
      const found = new Set<string | undefined>();
      for (const tried of [seed, ...others]) {
        found.add((await runWorld(world, tried, plant)).failure?.property);
        if (found.has(property)) {
          break;
        }
      }
      expect([...found]).toContain(property);
    },
    300_000,
  );
});
