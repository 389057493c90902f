/**
 * Known bugs that can be planted to verify that the checkers detect them. Each is injected into the inputs or outputs
 * of the code under test, never into the code itself. The key is the world that detects them.
 */
export const PLANTS = {
  raft: [
    'forgetVote',
    'sendBeforeWrite',
    'selfAckBeforeWrite',
    'loseWriteOnCrash',
    'truncateNothing',
    'applyTwice',
    'skipEntry',
    'ignoreLogOnVote',
    'skipLogMatchCheck',
    'commitOldTermByCounting',
    'readWithoutQuorum',
    'acceptDamage',
    'forgetNewEpoch',
    'ignoreRemoval',
  ],
  swarm: [
    'applyUsesClock',
    'startBeforeOldEnds',
    'updaterIgnoresParallelism',
    'allocatorIgnoresClaim',
    'loseIncrement',
    'ackBeforeCommit',
    'forgetContainers',
    'leakContainers',
    'restartEndedTask',
    'reviveTask',
    'keepDemoted',
    'networkGoesFirst',
    'forgetReplaced',
  ],
  storage: [
    'forgetVolumes',
    'skipFinalPass',
    'allowConcurrentWrites',
    'discardDeletesSource',
    'stallPull',
    'keepStaging',
    'hideSnapshotError',
    'pruneWholeBackups',
  ],
  controllers: [
    'forgetSentAlerts',
    'forgetQueuedAlerts',
    'sendAlertBeforeCommit',
    'ignoreSendFailure',
    'followerSamplesUsage',
    'discardFetchedUsage',
    'discardUsageBackfill',
    'forgetInstallation',
    'noTakeover',
    'forgetDeployedCommit',
    'fetchFromStaleMirror',
    'deposedLeaderAcksWebhook',
    'missHeadCommit',
    'buildPreviousCommit',
    'forgetWatchedDigests',
    'watchIgnoresUpdates',
    'missingUsageIsIdle',
    'skipScalingWindow',
    'autoscaleIgnoresUpdates',
    'autoscaleAsUserChange',
    'redeployResetsCount',
    'forgetPendingOrder',
    'useOrderBeforeCommit',
    'forgetBackoff',
    'renewTooLate',
  ],
  schedules: ['forgetTick', 'startUnrecordedRun', 'dropNextTick'],
  stacks: ['ignoreStop', 'ignoreDependents', 'runRestoredJob'],
  prestart: ['forgetRunningSteps', 'ignorePreStart'],
  oneoff: ['forgetOneOffTasks', 'missDisconnect', 'loopsSeeOneOffTasks'],
  rebalance: ['moveIgnoresMounts', 'forgetMoveBudget', 'moveStopsFirst'],
  ca: ['skipOfflineNodes', 'skipRetirePhase', 'failoverStallsRotation'],
  releases: [
    'stopBeforePrepared',
    'ignoreStartFirst',
    'restartWithFailedRelease',
    'rollBackToUnserved',
    'rollbackWaitsForJob',
    'rerunOldMigration',
    'skipMigration',
    'ignoreDeadline',
    'retryWithoutDelay',
    'neverComplete',
  ],
  combined: [
    'stopLostTasks',
    'preferReplacement',
    'ignorePeers',
    'skipHold',
    'replaceSingleWriter',
    'reportOnlyChanges',
  ],
} as const;

export type Plant = (typeof PLANTS)[keyof typeof PLANTS][number];
export type RaftPlant = (typeof PLANTS.raft)[number];

export const ALL_PLANTS: readonly Plant[] = Object.values(PLANTS).flat();

export function isRaftPlant(text: string | undefined): text is RaftPlant {
  return PLANTS.raft.some((plant) => plant === text);
}
