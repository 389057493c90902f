import { readFileSync } from 'node:fs';

import { describe, expect, test } from 'vitest';

import { WORLDS, runWorld, type World } from './run-world.ts';

/** Few enough seeds to finish in a minute or two. `SEEDS` and `FIRST` select others. */
const FIRST = Number(process.env['FIRST'] ?? 1);
const SEEDS: Readonly<Record<World, number>> = {
  raft: Number(process.env['SEEDS'] ?? 40),
  swarm: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 10),
  storage: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 10),
  schedules: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 10),
  stacks: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 10),
  // Its many controllers share the events of a seed, so each needs more seeds to be exercised.
  controllers: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 5),
  rebalance: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  ca: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  sidecars: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 10),
  replication: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 10),
  leases: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 5),
  sso: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  prestart: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 10),
  outages: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  floating: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 10),
  audit: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  oneoff: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 5),
  releases: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 7),
  readiness: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  moves: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  quotas: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  pools: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  canary: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  sleep: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 8),
  vault: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  previews: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 20),
  combined: Math.ceil(Number(process.env['SEEDS'] ?? 40) / 5),
};
const TIMEOUT_MS = 600_000;

async function figuresOf(world: World, seed: number): Promise<Readonly<Record<string, number>>> {
  const { figures, failure } = await runWorld(world, seed);
  if (failure !== undefined) {
    throw new Error(`npm run sim -- --world ${world} --seed ${String(seed)}: ${failure.message}`);
  }
  return figures;
}

/** A simulation in which nothing happens would pass as well. These figures must exceed their value for each seed, on average. */
const ACTIVITY: Readonly<Record<World, Readonly<Record<string, number>>>> = {
  raft: { committed: 40 },
  swarm: { committed: 40 },
  storage: {
    committed: 40,
    writes: 100,
    moves: 0,
    backups: 1,
    expired: 1,
    stateRestores: 0,

    drilledBackups: 0,
  },
  schedules: { committed: 40, leaders: 1, scheduledRuns: 5, missedRuns: 0, skippedRuns: 0 },
  stacks: { committed: 20, leaders: 1, interruptedTasks: 1, stackRollbacks: 0.25 },
  rebalance: { movesStarted: 1, automaticMoves: 0, movesCompleted: 0 },
  ca: { rotations: 0, cancelledRotations: 0, trustFailures: 1 },
  sidecars: { leaders: 1, sidecarStarts: 2 },
  replication: { conversions: 1, switchovers: 0, failovers: 0, lostWrites: 0, timedFailovers: 0 },
  leases: { expiredLeases: 1, fencedTasks: 0, timedFailovers: 0, keptLeases: 0 },
  sso: { leaders: 1, ssoRefreshes: 20, ssoRejections: 0 },
  prestart: { leaders: 1, succeededSteps: 2, failedSteps: 0 },
  outages: { leaderAlerts: 0, quorumAlerts: 0, heartbeatCalls: 20 },
  floating: { leaders: 1, addressMoves: 3, providerFailures: 1 },
  audit: { leaders: 1, auditEntries: 20, auditRepeats: 1 },
  oneoff: { oneOffTasks: 5, oneOffStarts: 2, oneOffFailovers: 0 },
  releases: {
    liveReleases: 3,
    failedReleases: 1,
    rollbacks: 0,
    migrations: 1,
    healthyStops: 5,
    deploymentsLive: 1,
    silences: 0,
  },
  readiness: { liveReleases: 2, unreadyTasks: 1 },
  moves: { stackMoves: 0, abortedStackMoves: 0 },
  quotas: { admitted: 3, atLimit: 1 },
  pools: { addedSubnets: 3, removedSubnets: 1 },
  canary: { canarySteps: 1, switches: 1, canaryAborts: 0, healthyStops: 5 },
  sleep: { sleeps: 1, wakes: 1, heldRequests: 1, servedRequests: 1 },
  vault: { leaders: 1, vaultRotations: 3, vaultRollouts: 2, vaultFailures: 0 },
  previews: { liveCommits: 1, removedPreviews: 0, scrubbedPreviews: 0, forgeFailures: 1 },
  combined: {
    singleFaults: 0,
    healthyStops: 5,
    adoptedTasks: 1,
    disconnectedNodes: 0,
    heldNodes: 0,
    handovers: 0.4,
    stateRestores: 0,
  },
  controllers: {
    committed: 20,
    leaders: 1,
    alertsFired: 1,
    alertsResolved: 1,
    alertEvents: 0,
    usageSamples: 20,
    usageHandovers: 0,
    upgradedHosts: 1,
    upgradeFailovers: 0,
    gitDeploys: 1,
    gitWebhooks: 0,
    gitFailures: 1,
    gitFailovers: 0,
    gitBuilds: 0,
    gitBuildFailures: 0,
    watchUpdates: 3,
    watchRollbacks: 0,
    watchFailures: 0,
    scaleUps: 0,
    scaleDowns: 0,
    autoscaledRedeploys: 0,
    certificatesIssued: 5,
    ordersRejected: 0,
    ordersResumed: 0,
    deploymentsLive: 0,
    deploymentsFailed: 0,
  },
};

describe.each(WORLDS)('the %s world', (world) => {
  test(
    `holds all invariants and converges for ${String(SEEDS[world])} seeds`,
    async () => {
      const runs: Readonly<Record<string, number>>[] = [];
      for (let seed = FIRST; seed < FIRST + SEEDS[world]; seed += 1) {
        runs.push(await figuresOf(world, seed));
      }
      for (const [name, min] of Object.entries(ACTIVITY[world])) {
        const total = runs.reduce((sum, figures) => sum + (figures[name] ?? 0), 0);
        expect(total, name).toBeGreaterThan(SEEDS[world] * min);
      }
    },
    TIMEOUT_MS,
  );

  test(
    'is deterministic: one seed produces the same trace',
    async () => {
      const [first, second] = [await runWorld(world, 7), await runWorld(world, 7)];
      expect(first.traceHash).toMatch(/^[0-9a-f]{16}$/);
      expect(second).toEqual(first);
      expect((await runWorld(world, 8)).traceHash).not.toBe(first.traceHash);
    },
    TIMEOUT_MS,
  );
});

/** Parses `regressions.txt`. Each line has a world, a seed, the violated invariant, and the cause after `#`. */
function regressions(): (readonly [World, number])[] {
  const text = readFileSync(new URL('../regressions.txt', import.meta.url), 'utf8');
  return text
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const [, name, seed] = /^(\w+) (\d+) \S/.exec(line) ?? [];
      const world = WORLDS.find((each) => each === name);
      if (world === undefined) {
        throw new Error(`regressions.txt: "${line}" does not begin with world, seed and property`);
      }
      return [world, Number(seed)] as const;
    });
}

test.each(regressions())(
  'the %s world passes regression seed %i',
  async (world, seed) => {
    await figuresOf(world, seed);
  },
  TIMEOUT_MS,
);
