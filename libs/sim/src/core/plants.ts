/**
 * Known bugs that can be planted to verify that the checkers detect them. Each is injected into the inputs or outputs
 * of the code under test, never into the code itself.
 */
export const RAFT_PLANTS = [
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
] as const;

export const SWARM_PLANTS = [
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
] as const;

export const STORAGE_PLANTS = [
  'forgetVolumes',
  'skipFinalPass',
  'allowConcurrentWrites',
  'discardDeletesSource',
  'stallPull',
  'keepStaging',
  'hideSnapshotError',
  'pruneWholeBackups',
] as const;

export const CONTROLLERS_PLANTS = [
  'forgetSentAlerts',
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
] as const;

export const SCHEDULES_PLANTS = ['forgetTick', 'startUnrecordedRun', 'dropNextTick'] as const;

export type SchedulesPlant = (typeof SCHEDULES_PLANTS)[number];

/** Bugs in the reconciliation of stopped stacks. */
export const STACKS_PLANTS = ['ignoreStop', 'ignoreDependents'] as const;

export type StacksPlant = (typeof STACKS_PLANTS)[number];
export const ONE_OFF_PLANTS = ['forgetOneOffTasks', 'missDisconnect', 'loopsSeeOneOffTasks'] as const;

export type OneOffPlant = (typeof ONE_OFF_PLANTS)[number];
export type ControllersPlant = (typeof CONTROLLERS_PLANTS)[number];
export type StoragePlant = (typeof STORAGE_PLANTS)[number];
export type RaftPlant = (typeof RAFT_PLANTS)[number];
export type SwarmPlant = (typeof SWARM_PLANTS)[number];

export function isRaftPlant(text: string): text is RaftPlant {
  return RAFT_PLANTS.some((plant) => plant === text);
}

export function isSwarmPlant(text: string): text is SwarmPlant {
  return SWARM_PLANTS.some((plant) => plant === text);
}

export function isControllersPlant(text: string): text is ControllersPlant {
  return CONTROLLERS_PLANTS.some((plant) => plant === text);
}

export function isOneOffPlant(text: string): text is OneOffPlant {
  return ONE_OFF_PLANTS.some((plant) => plant === text);
}

export function isStoragePlant(text: string): text is StoragePlant {
  return STORAGE_PLANTS.some((plant) => plant === text);
}

export function isStacksPlant(text: string): text is StacksPlant {
  return STACKS_PLANTS.some((plant) => plant === text);
}

export function isSchedulesPlant(text: string): text is SchedulesPlant {
  return SCHEDULES_PLANTS.some((plant) => plant === text);
}

export const REBALANCE_PLANTS = ['moveIgnoresMounts', 'forgetMoveBudget', 'moveStopsFirst'] as const;

export type RebalancePlant = (typeof REBALANCE_PLANTS)[number];

export function isRebalancePlant(text: string): text is RebalancePlant {
  return REBALANCE_PLANTS.some((plant) => plant === text);
}

/** Bugs that can be planted in the CA rotation world. */
export const CA_PLANTS = ['skipOfflineNodes', 'skipRetirePhase', 'failoverStallsRotation'] as const;

export type CaPlant = (typeof CA_PLANTS)[number];

export function isCaPlant(text: string): text is CaPlant {
  return CA_PLANTS.some((plant) => plant === text);
}
