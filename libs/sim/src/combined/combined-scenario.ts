import type { Prng } from '@skep/kernel';
import { failoverSettingsOf, type FailoverSettings } from '@skep/model';

import { drawStorageScenario, type StorageScenario } from '../storage/storage-scenario.ts';

const FEATURES = [
  'services',
  'storage',
  'schedules',
  'stacks',
  'oneOff',
  'rebalance',
  'ca',
  'alerts',
  'usage',
  'upgrade',
  'gitops',
  'imageWatch',
  'autoscale',
  'certificates',
] as const;
export type Feature = (typeof FEATURES)[number] | 'releases';

const INTERRUPTIONS = [
  'partition',
  'controlCut',
  'leaderLinkCut',
  'isolatedLeader',
  'isolatedManagers',
  'stalledLeader',
] as const;
export type InterruptionKind = (typeof INTERRUPTIONS)[number];

export interface CombinedScenario extends StorageScenario {
  readonly features: readonly Feature[];
  readonly interruptions: readonly InterruptionKind[];
  /** How many interruptions can overlap. */
  readonly concurrentInterruptions: number;
  readonly failover: FailoverSettings;
  /** Whether the first interruption makes a follower take over the leadership. */
  readonly hasHandover: boolean;
  /** Whether the managers are restored from an older state. */
  readonly hasRestore: boolean;
}

/** The nodes that lose the leader must outnumber the leader and the follower that it keeps. */
const HANDOVER_HOSTS_MIN = 5;

/** Some rules apply to an interruption only while nothing else fails. */
const NO_PROCESS_FAULTS = {
  managerCrashPerMinute: 0,
  agentCrashPerMinute: 0,
  powerLossPerMinute: 0,
  absencePerMinute: 0,
  pausePerMinute: 0,
  roleChangesPerMinute: 0,
  concurrentInterruptions: 1,
};

/** Draws a subset of the features and of the faults. */
export function drawCombinedScenario(random: Prng): CombinedScenario {
  const hasRestore = random.chance(0.2);
  const featureShare = random.pick([0.15, 0.3, 0.3, 0.6, 1]);
  // The checkers of the other features assume that no committed state is lost.
  const features: Feature[] = FEATURES.filter((name) =>
    hasRestore ? name === 'services' : random.chance(featureShare),
  );
  const hasHandover = random.fork('handover').chance(0.7);
  const hosts = Math.max(3 + random.nextInt(5), hasHandover ? HANDOVER_HOSTS_MIN : 0);

  // The storage workload would move the volumes of the releases.
  if (!hasRestore && !features.includes('storage') && random.fork('releases').chance(0.5)) {
    features.push('releases');
  }
  // The default timeouts are longer than a run, and the short ones expire during an interruption.
  const timeoutMs = (): number | undefined =>
    random.chance(0.25) ? 5_000 + random.nextInt(10_000) : undefined;
  const failover = {
    disconnectTimeoutMs: timeoutMs(),
    adoptionWindowMs: timeoutMs(),
    holdTimeoutMs: timeoutMs(),
    networkVolumes: false,
  };
  const hasFixedManagers = hasRestore || features.includes('upgrade') || features.includes('usage');
  const storage = drawStorageScenario(random.fork('storage'));
  const managers = random.pick([1, 3]);
  return {
    ...storage,
    // `hasRestore` replaces the restores of the storage world.
    stateRestoresPerMinute: 0,
    restoresStacks: false,
    managers: hasHandover ? 3 : managers,
    hosts,
    safetyMs: 70_000 + random.nextInt(40_000),
    commandsPerMinute: 8 + random.nextInt(20),
    // Interruptions replace the partitions of the swarm world.
    partitionPerMinute: 0,
    roleChangesPerMinute: hasFixedManagers ? 0 : random.pick([0, 0, 3]),
    features,
    interruptions: random.shuffle([...INTERRUPTIONS]).slice(0, 1 + random.nextInt(INTERRUPTIONS.length)),
    concurrentInterruptions: random.pick([1, 1, 2]),
    failover: failoverSettingsOf({ failover }),
    hasHandover,
    hasRestore,
    ...(random.chance(0.5) ? NO_PROCESS_FAULTS : {}),
  };
}
