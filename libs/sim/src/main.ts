import { appendFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { ALL_PLANTS, PLANTS, isRaftPlant, type Plant } from './core/plants.ts';
import { EXIT_CODES, WORLDS, runWorld, scenarioOf, type World, type WorldRun } from './run-world.ts';
import { Totals } from './totals.ts';

const REGRESSIONS = fileURLToPath(new URL('../regressions.txt', import.meta.url));

const PLANT_LINES = WORLDS.map((world) => `                ${PLANTS[world].join(', ')}`);

const USAGE = `usage: npm run sim -- [--world NAME] [--seed N | --seeds COUNT [--from N]] [--keep] [--verbose]

  --world NAME  raft: a Raft group; swarm: a complete cluster;
                storage: a cluster with volumes and backups;
                controllers: a cluster with the background controllers;
                schedules: a cluster with scheduled jobs;
                stacks: a cluster with a stack that is stopped and started;
                rebalance: a cluster that moves tasks;
                ca: a cluster that rotates its root CA;
                sso: users of an identity provider that fails and rotates tokens;
                leases: services with automatic failover, whose nodes are cut off;
                replication: databases with standbys, which switch and fail over;
                sidecars: services that share a network namespace;
                prestart: releases with pre_start steps;
                oneoff: a cluster with one-off tasks;
                outages: a cluster that loses its quorum;
                floating: a floating IP that moves through a provider's API;
                audit: a cluster that forwards its audit log;
                releases: a cluster with good and bad releases;
                pools: an ingress network that grows and changes its subnets;
                moves: a stack that moves between projects;
                quotas: concurrent changes in a project with a quota;
                canary: canary and blue-green updates;
                sleep: a stack that sleeps while it is idle;
                vault: secrets that follow values in Vault;
                previews: previews of pull requests and branches;
                combined: a random subset of all features, with availability checks
                (default: all)
  --seed N      run one seed, and print its scenario and result
  --seeds N     run N seeds of each world, and print a summary (default 100)
  --from N      first seed of --seeds (default 1)
  --seconds N   start no more seeds after this time
  --keep-going  continue after a failure
  --keep        also add each failed seed to libs/sim/regressions.txt
  --plant NAME  inject a known bug, which a checker must detect:
${PLANT_LINES.join(',\n')}
  --verbose     print a line for each run`;

const OPTIONS = {
  world: { type: 'string' },
  seed: { type: 'string' },
  seeds: { type: 'string', default: '100' },
  from: { type: 'string', default: '1' },
  seconds: { type: 'string', default: '0' },
  plant: { type: 'string' },
  'keep-going': { type: 'boolean', default: false },
  keep: { type: 'boolean', default: false },
  verbose: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

interface Plan {
  readonly worlds: readonly World[];
  readonly first: number;
  readonly count: number;
  readonly plant: Plant | undefined;
  readonly keepsGoing: boolean;
  readonly keepsSeeds: boolean;
  readonly isVerbose: boolean;
  readonly endsAtMs: number;
}

/** Builds the plan from the arguments. Returns undefined if they are invalid. */
function planOf(
  values: ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>['values'],
): Plan | undefined {
  const { world, seed, seeds, from, plant, keep, verbose, seconds } = values;
  const first = Number(seed ?? from);
  const count = seed === undefined ? Number(seeds) : 1;
  const worlds = worldsOf(world, plant);
  if (!Number.isSafeInteger(first) || !Number.isSafeInteger(count) || count < 1 || worlds === undefined) {
    return undefined;
  }
  return {
    worlds,
    first,
    count,
    plant: ALL_PLANTS.find((each) => each === plant),
    keepsGoing: keep || values['keep-going'],
    keepsSeeds: keep,
    isVerbose: verbose || seed !== undefined,
    endsAtMs: Number(seconds) > 0 ? performance.now() + Number(seconds) * 1000 : Number.POSITIVE_INFINITY,
  };
}

/** Returns the worlds to run, or undefined for an unknown world or planted bug. */
function worldsOf(world: string | undefined, plant: string | undefined): readonly World[] | undefined {
  const named = WORLDS.filter((each) => each === (world ?? each));
  if (plant === undefined) {
    return named.length === 0 ? undefined : named;
  }
  // Raft bugs can also be planted in the swarm world.
  const found = named.find(
    (each) => PLANTS[each].some((known) => known === plant) || (each === 'swarm' && isRaftPlant(plant)),
  );
  return found === undefined ? undefined : [found];
}

function printFailure(run: WorldRun & { readonly failure: object }, plant: Plant | undefined): void {
  const { world, seed, failure } = run;
  console.error(`${world} seed ${String(seed)}: ${failure.message}`);
  if (failure.kind === 'crash') {
    console.error(failure.stack);
  }
  const flag = plant === undefined ? '' : ` --plant ${plant}`;
  console.error(`repeat with: npm run sim -- --world ${world} --seed ${String(seed)}${flag}`);
}

async function runAll(plan: Plan, world: World): Promise<number> {
  const totals = new Totals(world);
  let exitCode = 0;
  for (let seed = plan.first; seed < plan.first + plan.count; seed += 1) {
    if (performance.now() > plan.endsAtMs) {
      break;
    }
    const run = await runWorld(world, seed, plan.plant);
    totals.add(run);
    if (run.failure !== undefined) {
      printFailure({ ...run, failure: run.failure }, plan.plant);
      exitCode = EXIT_CODES[run.failure.kind];
      if (!plan.keepsGoing) {
        break;
      }
      if (plan.keepsSeeds) {
        appendFileSync(REGRESSIONS, `${world} ${String(seed)} ${run.failure.property}\n`);
      }
    } else if (plan.isVerbose) {
      console.log(`${world} seed ${String(seed)}: ${JSON.stringify(run.figures)} trace ${run.traceHash}`);
    }
  }
  console.log(totals.text);
  return exitCode;
}

async function main(): Promise<number> {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.help) {
    console.log(USAGE);
    return 0;
  }
  const plan = planOf(values);
  if (plan === undefined) {
    console.error(USAGE);
    return EXIT_CODES.crash;
  }
  if (plan.count > 1) {
    // Runs create thousands of expected errors, and their stack traces are expensive. A single-seed run keeps them.
    Error.stackTraceLimit = 0;
  }
  let exitCode = 0;
  for (const world of plan.worlds) {
    if (plan.count === 1) {
      console.log(JSON.stringify(scenarioOf(world, plan.first), null, 2));
    }
    exitCode ||= await runAll(plan, world);
  }
  return exitCode;
}

process.exitCode = await main();
