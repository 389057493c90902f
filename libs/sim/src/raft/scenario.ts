import type { Prng } from '@skep/kernel';

/** The parameters that a run derives from its seed. Times are simulated milliseconds, and shares are in [0, 1]. */
export interface Scenario {
  readonly voters: number;
  readonly spares: number;
  readonly safetyMs: number;
  readonly livenessMs: number;
  readonly latencyMs: readonly [number, number];
  readonly lossShare: number;
  readonly duplicateShare: number;
  /** Share of messages that are delayed by up to 10 times, which reorders them. */
  readonly reorderShare: number;
  readonly writeMs: readonly [number, number];
  readonly slowDiskShare: number;
  readonly crashPerMinute: number;
  /** Share of crashes that affect all members at once. */
  readonly blackoutShare: number;
  /** Share of new leaders that crash within a second of their election. */
  readonly huntedLeaderShare: number;
  readonly partitionPerMinute: number;
  readonly pausePerMinute: number;
  readonly membershipPerMinute: number;
  readonly transferPerMinute: number;
  readonly proposalsPerSecond: number;
  readonly readsPerSecond: number;
  readonly snapshotEveryEntries: number;
  readonly keepEntries: number;
  /** Maximum relative deviation of a member's tick from 100 ms. */
  readonly clockDriftShare: number;
  readonly usePreVote: boolean;
  readonly inflightMessagesMax: number;
  readonly messageBytesMax: number;
  /** Whether commit notifications are piggybacked on the next entries, as in real managers. */
  readonly piggybackCommit: boolean;
  /** Size of a log segment on disk. */
  readonly segmentBytes: number;
  /** Share of crashes after which one bit of the log is flipped. */
  readonly flipShare: number;
  readonly clockJumpPerMinute: number;
  /** Whether the safety phase ends with a forced recovery, after which the other members return. */
  readonly isRecoveredByForce: boolean;
}

/**
 * Draws a scenario. Each kind of fault is disabled in some runs and frequent in others, because faults that are always
 * present mask each other ("swarm testing", Groce et al., ISSTA 2012).
 */
export function drawScenario(random: Prng): Scenario {
  const optionalRate = (share: number, max: number): number =>
    random.chance(share) ? random.nextFloat() * max : 0;
  const low = 1 + random.nextInt(10);
  const messageBytesMax = random.pick([1, 100, 1000, 1024 * 1024]);
  // Hundreds of small messages in flight only flood the network: each reordered one is rejected, and all later ones are
  // resent. 600,000 messages test no more than 10,000 do.
  const inflightMessagesMax = random.pick(messageBytesMax <= 100 ? [1, 4] : [1, 4, 256]);
  return {
    voters: random.pick([1, 2, 3, 3, 3, 5, 5]),
    spares: random.pick([0, 1, 2, 3]),
    safetyMs: 30_000 + random.nextInt(60_000),
    livenessMs: 60_000,
    latencyMs: [low, low + random.nextInt(40)],
    lossShare: optionalRate(0.6, 0.3),
    duplicateShare: optionalRate(0.5, 0.2),
    reorderShare: optionalRate(0.6, 0.3),
    writeMs: [1, 2 + random.nextInt(random.pick([5, 20, 150]))],
    slowDiskShare: optionalRate(0.3, 0.1),
    crashPerMinute: optionalRate(0.7, 20),
    blackoutShare: random.pick([0, 0.1, 0.5]),
    huntedLeaderShare: optionalRate(0.3, 0.9),
    partitionPerMinute: optionalRate(0.7, 15),
    pausePerMinute: optionalRate(0.4, 10),
    membershipPerMinute: optionalRate(0.5, 12),
    transferPerMinute: optionalRate(0.4, 10),
    proposalsPerSecond: 1 + random.nextInt(20),
    readsPerSecond: random.nextInt(5),
    snapshotEveryEntries: random.pick([10, 50, 200, 100_000]),
    keepEntries: random.pick([0, 5, 50]),
    clockDriftShare: optionalRate(0.5, 0.3),
    usePreVote: random.chance(0.8),
    inflightMessagesMax,
    messageBytesMax,
    piggybackCommit: random.fork('news').chance(0.5),
    segmentBytes: random.pick([2_048, 16_384, 131_072]),
    flipShare: optionalRate(0.3, 0.5),
    clockJumpPerMinute: optionalRate(0.3, 10),
    isRecoveredByForce: random.fork('recovery').chance(0.3),
  };
}
