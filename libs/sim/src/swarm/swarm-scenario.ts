import type { Prng } from '@skep/kernel';

import type { MemberScenario } from '../raft/sim-member.ts';

/** The parameters that a cluster simulation derives from its seed. */
export interface SwarmScenario extends MemberScenario {
  readonly managers: number;
  /** Hosts with an agent; the first ones have a manager too. */
  readonly hosts: number;
  readonly safetyMs: number;
  readonly livenessMs: number;
  readonly latencyMs: readonly [number, number];
  readonly lossShare: number;
  readonly duplicateShare: number;
  readonly reorderShare: number;
  readonly commandsPerMinute: number;
  readonly managerCrashPerMinute: number;
  readonly agentCrashPerMinute: number;
  readonly powerLossPerMinute: number;
  /** Long outages: a host stays off until its tasks are rescheduled, then returns with its old containers. */
  readonly absencePerMinute: number;
  readonly partitionPerMinute: number;
  readonly pausePerMinute: number;
  readonly transferPerMinute: number;
  readonly clockJumpPerMinute: number;
  readonly clockDriftShare: number;
  readonly flipShare: number;
  readonly oomPerMinute: number;
  /** Promotions and demotions by users. */
  readonly roleChangesPerMinute: number;
  /** Shares of pulls and starts that fail although the image is good. */
  readonly pullFailureShare: number;
  readonly startFailureShare: number;
  /** Latency range of one engine call. */
  readonly engineMs: readonly [number, number];
}

/** Draws a scenario. Each kind of fault is disabled in some runs and frequent in others. */
export function drawSwarmScenario(random: Prng): SwarmScenario {
  const optionalRate = (share: number, max: number): number =>
    random.chance(share) ? random.nextFloat() * max : 0;
  const low = 1 + random.nextInt(5);
  const managers = random.pick([1, 3, 3, 3, 5]);
  const drawn: SwarmScenario = {
    managers,
    hosts: Math.max(managers, 2 + random.nextInt(4)),
    safetyMs: 30_000 + random.nextInt(40_000),
    livenessMs: 300_000,
    latencyMs: [low, low + random.nextInt(25)],
    lossShare: optionalRate(0.5, 0.15),
    duplicateShare: optionalRate(0.4, 0.1),
    reorderShare: optionalRate(0.5, 0.2),
    commandsPerMinute: 20 + random.nextInt(60),
    managerCrashPerMinute: optionalRate(0.5, 6),
    agentCrashPerMinute: optionalRate(0.5, 8),
    powerLossPerMinute: optionalRate(0.5, 4),
    partitionPerMinute: optionalRate(0.5, 6),
    pausePerMinute: optionalRate(0.4, 6),
    transferPerMinute: optionalRate(0.4, 6),
    clockJumpPerMinute: optionalRate(0.3, 6),
    clockDriftShare: optionalRate(0.4, 0.1),
    flipShare: optionalRate(0.2, 0.4),
    oomPerMinute: optionalRate(0.4, 10),
    pullFailureShare: optionalRate(0.4, 0.4),
    startFailureShare: optionalRate(0.4, 0.3),
    engineMs: [1, 5 + random.nextInt(random.pick([20, 200, 1500]))],
    writeMs: [1, 2 + random.nextInt(random.pick([5, 20, 60]))],
    slowDiskShare: optionalRate(0.2, 0.03),
    snapshotEveryEntries: random.pick([10, 50, 200, 100_000]),
    keepEntries: random.pick([0, 5, 50]),
    segmentBytes: random.pick([16_384, 131_072]),
    usePreVote: true,
    inflightMessagesMax: random.pick([4, 256]),
    messageBytesMax: random.pick([1000, 1024 * 1024]),
    piggybackCommit: true,
    roleChangesPerMinute: optionalRate(0.5, 8),
    absencePerMinute: random.fork('absence').chance(0.4) ? 1 : 0,
  };
  // Unlike a real connection, the simulated network reorders messages. Each reordered one is rejected and all later
  // ones are resent, so hundreds of small messages in flight would soon become millions.
  return drawn.messageBytesMax > 1000 ? drawn : { ...drawn, inflightMessagesMax: 4 };
}
