import { Prng, errorMessage } from '@skep/kernel';
import { Violation } from '@skep/orchestrator/checkers';

import { drawCaScenario, runCaWorld } from './ca-rotation/ca-rotation-world.ts';
import { drawControllersScenario, runControllersWorld } from './controllers/controllers-world.ts';
import {
  isCaPlant,
  isControllersPlant,
  isOneOffPlant,
  isRaftPlant,
  isRebalancePlant,
  isSchedulesPlant,
  isStacksPlant,
  isStoragePlant,
  isSwarmPlant,
} from './core/plants.ts';
import { drawOneOffScenario, runOneOffWorld } from './one-off/one-off-world.ts';
import { RaftWorld, type RaftRun } from './raft/raft-world.ts';
import { drawScenario } from './raft/scenario.ts';
import { drawRebalanceScenario, runRebalanceWorld } from './rebalance/rebalance-world.ts';
import { drawSchedulesScenario, runSchedulesWorld } from './schedules/schedules-world.ts';
import { drawStacksScenario, runStacksWorld } from './stacks/stacks-world.ts';
import { drawStorageScenario } from './storage/storage-scenario.ts';
import { StorageWorld } from './storage/storage-world.ts';
import { drawSwarmScenario } from './swarm/swarm-scenario.ts';
import { SwarmWorld, type SwarmRun } from './swarm/swarm-world.ts';

export const WORLDS = [
  'raft',
  'swarm',
  'storage',
  'controllers',
  'schedules',
  'stacks',
  'oneoff',
  'rebalance',
  'ca',
] as const;
export type World = (typeof WORLDS)[number];

/** A crash of the code under test, a violated safety invariant, or a failure to converge. */
export type FailureKind = 'crash' | 'violation' | 'noConvergence';

export const EXIT_CODES: Readonly<Record<FailureKind, number>> = { crash: 1, violation: 2, noConvergence: 3 };

export interface Failure {
  readonly kind: FailureKind;
  /** Name of the invariant or of the error. */
  readonly property: string;
  readonly message: string;
  readonly stack: string;
}

/** The result of one run. */
export interface WorldRun {
  readonly world: World;
  readonly seed: number;
  readonly figures: Readonly<Record<string, number>>;
  readonly traceHash: string;
  readonly failure: Failure | undefined;
}

/** Runs a world with one seed and an optional planted bug. */
export async function runWorld(world: World, seed: number, plant?: string): Promise<WorldRun> {
  try {
    const {
      traceHash,
      scenario: _scenario,
      seed: _seed,
      ...figures
    } = await simulate(world, seed, plant ?? '');
    return { world, seed, figures, traceHash, failure: undefined };
  } catch (error) {
    return { world, seed, figures: {}, traceHash: '', failure: failureOf(error) };
  }
}

function simulate(world: World, seed: number, plant: string): Promise<RaftRun | SwarmRun> {
  const runners: Readonly<Record<World, () => Promise<RaftRun | SwarmRun>>> = {
    raft: () => Promise.resolve(new RaftWorld(seed, isRaftPlant(plant) ? plant : undefined).run()),
    swarm: () => new SwarmWorld(seed, isRaftPlant(plant) || isSwarmPlant(plant) ? plant : undefined).run(),
    storage: () => new StorageWorld(seed, isStoragePlant(plant) ? plant : undefined).run(),
    controllers: () => runControllersWorld(seed, isControllersPlant(plant) ? plant : undefined),
    schedules: () => runSchedulesWorld(seed, isSchedulesPlant(plant) ? plant : undefined),
    stacks: () => runStacksWorld(seed, isStacksPlant(plant) ? plant : undefined),
    oneoff: () => runOneOffWorld(seed, isOneOffPlant(plant) ? plant : undefined),
    rebalance: () => runRebalanceWorld(seed, isRebalancePlant(plant) ? plant : undefined),
    ca: () => runCaWorld(seed, isCaPlant(plant) ? plant : undefined),
  };
  return runners[world]();
}

function failureOf(error: unknown): Failure {
  const message = errorMessage(error);
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  if (!(error instanceof Violation)) {
    const property = error instanceof Error ? error.name : 'Error';
    return { kind: 'crash', property, message: `${property}: ${message}`, stack };
  }
  const kind = error.property.startsWith('anytime') ? 'violation' : 'noConvergence';
  return { kind, property: error.property, message, stack };
}

/** Returns the scenario that a seed generates. */
export function scenarioOf(world: World, seed: number): object {
  const root = new Prng(seed);
  if (world === 'storage') {
    return drawStorageScenario(root.fork('storage scenario'));
  }
  if (world === 'controllers') {
    return drawControllersScenario(root.fork('controllers scenario'));
  }
  if (world === 'schedules') {
    return drawSchedulesScenario(root.fork('schedules scenario'));
  }
  if (world === 'stacks') {
    return drawStacksScenario(root.fork('stacks scenario'));
  }
  if (world === 'oneoff') {
    return drawOneOffScenario(root.fork('one-off scenario'));
  }
  if (world === 'rebalance') {
    return drawRebalanceScenario(root.fork('rebalance scenario'));
  }
  if (world === 'ca') {
    return drawCaScenario(root.fork('ca scenario'));
  }
  return world === 'raft'
    ? drawScenario(root.fork('scenario'))
    : drawSwarmScenario(root.fork('swarm scenario'));
}
