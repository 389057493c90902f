import { Prng, errorMessage } from '@skep/kernel';
import { Violation } from '@skep/orchestrator/checkers';
import { drawCombinedScenario } from './combined/combined-scenario.ts';
import { combinedExtensions } from './combined/combined-world.ts';

import { OutageExtension, drawOutageScenario } from './alerts/outage-extension.ts';
import { AuditExtension } from './audit/audit-extension.ts';
import { CA_EXTENSIONS, drawCaScenario } from './ca-rotation/ca-rotation-world.ts';
import { canaryExtensions } from './canary/canary-world.ts';
import { CONTROLLER_EXTENSIONS, drawControllersScenario } from './controllers/controllers-world.ts';
import { isRaftPlant, type PLANTS, type Plant } from './core/plants.ts';
import { FloatingIpExtension } from './floating-ip/floating-ip-extension.ts';
import { drawLeaseScenario, leaseExtensions } from './leases/leases-world.ts';
import { ONE_OFF_EXTENSIONS, drawOneOffScenario } from './one-off/one-off-world.ts';
import { POOL_EXTENSIONS } from './pools/pools-world.ts';
import { PRE_START_EXTENSIONS } from './pre-start/pre-start-world.ts';
import { drawPreviewsScenario, previewExtensions } from './previews/previews-world.ts';
import { drawProxyScenario } from './proxy/proxy-scenario.ts';
import { QUOTA_EXTENSIONS } from './quotas/quotas-world.ts';
import { RaftWorld, type RaftRun } from './raft/raft-world.ts';
import { drawScenario } from './raft/scenario.ts';
import { REBALANCE_EXTENSIONS, drawRebalanceScenario } from './rebalance/rebalance-world.ts';
import {
  READINESS_WORLD_EXTENSIONS,
  RELEASE_WORLD_EXTENSIONS,
  drawReleasesScenario,
} from './releases/releases-world.ts';
import { drawReplicationScenario, replicationExtensions } from './replication/replication-world.ts';
import { SCHEDULE_EXTENSIONS, drawSchedulesScenario } from './schedules/schedules-world.ts';
import { SIDECAR_EXTENSIONS } from './sidecars/sidecars-world.ts';
import { drawSleepScenario, sleepExtensions } from './sleep/sleep-world.ts';
import { SsoExtension } from './sso/sso-extension.ts';
import { RollbackExtension } from './stacks/rollback-extension.ts';
import { STACK_EXTENSIONS, drawStacksScenario } from './stacks/stacks-world.ts';
import { drawMovesScenario, drawStorageScenario } from './storage/storage-scenario.ts';
import { storageExtensions } from './storage/storage-world.ts';
import { drawSwarmScenario, type SwarmScenario } from './swarm/swarm-scenario.ts';
import { SwarmWorld, type SwarmRun, type Extensions } from './swarm/swarm-world.ts';
import { SERVICE_EXTENSIONS } from './swarm/workload.ts';
import { VaultExtension } from './vault/vault-extension.ts';

export type World = keyof typeof PLANTS;

interface WorldDefinition {
  scenario(seed: number): object;
  run(seed: number, plant: Plant | undefined): Promise<RaftRun | SwarmRun>;
}

/** Defines a world with a complete cluster. `stream` names the random stream of its scenario. */
function cluster<S extends SwarmScenario>(
  stream: string,
  draw: (random: Prng) => S,
  extensionsOf: (scenario: S) => Extensions,
): WorldDefinition {
  const scenario = (seed: number): S => draw(new Prng(seed).fork(`${stream} scenario`));
  return {
    scenario,
    run: (seed, plant) => {
      const drawn = scenario(seed);
      return new SwarmWorld(seed, drawn, extensionsOf(drawn), plant).run();
    },
  };
}

const withServices = (extensions: Extensions) => (): Extensions => ({ ...SERVICE_EXTENSIONS, ...extensions });

const DEFINITIONS: Readonly<Record<World, WorldDefinition>> = {
  raft: {
    scenario: (seed) => drawScenario(new Prng(seed).fork('scenario')),
    run: (seed, plant) => Promise.resolve(new RaftWorld(seed, isRaftPlant(plant) ? plant : undefined).run()),
  },
  swarm: cluster('swarm', drawSwarmScenario, () => SERVICE_EXTENSIONS),
  storage: cluster('storage', drawStorageScenario, storageExtensions),
  controllers: cluster('controllers', drawControllersScenario, withServices(CONTROLLER_EXTENSIONS)),
  schedules: cluster('schedules', drawSchedulesScenario, () => SCHEDULE_EXTENSIONS),
  prestart: cluster('pre-start', drawOneOffScenario, () => PRE_START_EXTENSIONS),
  sidecars: cluster('sidecars', drawOneOffScenario, () => SIDECAR_EXTENSIONS),
  sso: cluster('sso', drawOneOffScenario, () => ({ sso: (context) => new SsoExtension(context) })),
  stacks: cluster('stacks', drawStacksScenario, () => ({
    ...STACK_EXTENSIONS,
    'stack rollbacks': (context) => new RollbackExtension(context),
  })),
  oneoff: cluster('one-off', drawOneOffScenario, withServices(ONE_OFF_EXTENSIONS)),
  rebalance: cluster('rebalance', drawRebalanceScenario, withServices(REBALANCE_EXTENSIONS)),
  ca: cluster('ca', drawCaScenario, withServices(CA_EXTENSIONS)),
  releases: cluster('releases', drawReleasesScenario, () => RELEASE_WORLD_EXTENSIONS),
  readiness: cluster('readiness', drawReleasesScenario, () => READINESS_WORLD_EXTENSIONS),
  moves: cluster('moves', drawMovesScenario, storageExtensions),
  quotas: cluster('quotas', drawSwarmScenario, () => QUOTA_EXTENSIONS),
  pools: cluster('pools', drawSwarmScenario, () => POOL_EXTENSIONS),
  outages: cluster('outages', drawOutageScenario, () => ({
    outages: (context) => new OutageExtension(context),
  })),
  floating: cluster('floating', drawControllersScenario, () => ({
    floatingIp: (context) => new FloatingIpExtension(context),
  })),
  audit: cluster('audit', drawControllersScenario, () => ({
    audit: (context) => new AuditExtension(context),
  })),
  leases: cluster('leases', drawLeaseScenario, leaseExtensions),
  replication: cluster('replication', drawReplicationScenario, replicationExtensions),
  canary: cluster('canary', drawProxyScenario, canaryExtensions),
  sleep: cluster('sleep', drawSleepScenario, sleepExtensions),
  vault: cluster('vault', drawControllersScenario, () => ({
    vault: (context) => new VaultExtension(context),
  })),
  previews: cluster('previews', drawPreviewsScenario, previewExtensions),
  combined: cluster('combined', drawCombinedScenario, combinedExtensions),
};

export const WORLDS = Object.keys(DEFINITIONS) as readonly World[];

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
export async function runWorld(world: World, seed: number, plant?: Plant): Promise<WorldRun> {
  try {
    const {
      traceHash,
      scenario: _scenario,
      seed: _seed,
      ...figures
    } = await DEFINITIONS[world].run(seed, plant);
    return { world, seed, figures, traceHash, failure: undefined };
  } catch (error) {
    return { world, seed, figures: {}, traceHash: '', failure: failureOf(error) };
  }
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
  return DEFINITIONS[world].scenario(seed);
}
