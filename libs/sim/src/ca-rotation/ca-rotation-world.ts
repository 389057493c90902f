import { ControllerLoop } from '@skep/controlplane';
import { CaRotationController, type CaRotationPorts } from '@skep/controlplane/ca-rotation';
import { SwarmError, type Prng } from '@skep/kernel';
import type { Cluster } from '@skep/model';
import {
  cancelCaRotation,
  resumeCaRotation,
  rotateCa,
  type CaRotationEnv,
} from '@skep/orchestrator/admin/cluster/ca-rotation';
import { Violation } from '@skep/orchestrator/checkers';
import type { ReadTx, WriteTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';
import type { SwarmWorld, ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { plantedPorts } from './ca-rotation-plants.ts';

/** A root is a line of text, so the trusted roots are a list of lines. */
const rootOf = (number: number) => ({
  certificatePem: `root${String(number)}\n`,
  keyPem: 'key',
  fingerprint: '',
});
const splitRoots = (caPem: string): string[] => caPem.split(/(?<=\n)/);

/** What a node has on its disk. */
interface Identity {
  readonly issuer: string;
  readonly roots: readonly string[];
}

/** A swarm scenario with frequent failovers. Few service changes keep a seed cheap. */
export function drawCaScenario(random: Prng): SwarmScenario {
  return {
    ...drawSwarmScenario(random.fork('swarm')),
    managers: 3,
    hosts: 3 + random.nextInt(3),
    safetyMs: 60_000 + random.nextInt(20_000),
    commandsPerMinute: 2,
    transferPerMinute: 4 + random.nextInt(6),
    roleChangesPerMinute: 0,
  };
}

export const CA_EXTENSIONS: Extensions = { 'ca users': (context) => new CaExtension(context) };

/**
 * Users start, cancel and resume CA rotations. The simulated network has no TLS, so each node's certificate and roots are
 * modelled, and a checker verifies that every handshake would succeed.
 */
class CaExtension implements WorldExtension {
  readonly #world: SwarmWorld;
  readonly figures = { rotations: 0, cancelledRotations: 0, trustFailures: 0 };
  readonly #random: Prng;
  readonly #plant: Plant | undefined;
  readonly #identities = new Map<string, Identity>();
  /** The cluster after the latest committed entry. */
  #cluster: Cluster | undefined;
  #lastId = 0;
  readonly #env: CaRotationEnv = {
    newId: () => `step${String((this.#lastId += 1))}`,
    newJoinToken: (rootPem) => rootPem,
    detachedKeys: () => ({}),
  };

  constructor({ world, random, plant }: ExtensionContext) {
    this.#world = world;
    this.#random = random;
    this.#plant = plant;
  }

  setUp(tx: WriteTx): void {
    const ca = rootOf(0);
    tx.list('cluster').forEach(({ id }) => tx.patch('cluster', id, { ca }));
    for (const { nodeId } of this.#world.hosts) {
      this.#identities.set(nodeId, { issuer: ca.certificatePem, roots: [ca.certificatePem] });
    }
  }

  start(): void {
    const world = this.#world;
    const schedule = { queue: world.queue, random: this.#random, isOn: () => world.isSafetyPhase };
    schedulePoisson(schedule, 20, () => {
      const root = rootOf((this.#lastId += 1));
      world.guard(world.requests.command((tx) => rotateCa(tx, root, this.#env)));
    });
    schedulePoisson(schedule, 10, () =>
      world.guard(world.requests.command((tx) => cancelCaRotation(tx, this.#env))),
    );
    schedulePoisson(schedule, 10, () =>
      world.guard(world.requests.command((tx) => resumeCaRotation(tx, this.#env))),
    );
  }

  duties(manager: ManagerParts): Duties {
    const ports: CaRotationPorts = {
      ...manager.ports,
      ...this.#env,
      newId: manager.ports.newId,
      applyTrust: (nodeId, caPem) => this.#applyTrust(manager, nodeId, splitRoots(caPem)),
    };
    const planted = plantedPorts(this.#plant, ports);
    return { leader: [new ControllerLoop(ports, (term) => new CaRotationController(planted, term))] };
  }

  /** One request over a node's session. A node handles requests in order, but the response may be late or lost. */
  async #applyTrust(manager: ManagerParts, nodeId: string, roots: string[]): Promise<void> {
    const world = this.#world;
    const random = this.#random;
    const hasFault = (share: number): boolean => world.isSafetyPhase && random.chance(share);
    const isConnected = world.sessions.between(manager, nodeId) !== undefined;
    const [issuer = ''] = roots;
    // A renewal returns a certificate from the root that signs now.
    const canRenew =
      issuer === this.#identities.get(nodeId)?.issuer || issuer === this.#cluster?.ca.certificatePem;
    const isApplied = isConnected && canRenew && !hasFault(0.15);
    if (isApplied) {
      this.#identities.set(nodeId, { issuer, roots });
      world.trace.record(world.queue.nowMs, `${nodeId} trusts ${roots.join('').replaceAll('\n', ' ')}`);
      world.check(() => this.#checkHandshakes());
    }
    await new Promise<void>((resolve) => {
      manager.process.post(1 + random.nextInt(hasFault(0.1) ? 3000 : 100), resolve);
    });
    if (!isApplied || hasFault(0.1)) {
      this.figures.trustFailures += 1;
      throw new SwarmError('unavailable', 'the request failed');
    }
  }

  /** Includes the nodes that are offline, which must be able to return. */
  #checkHandshakes(): void {
    for (const [nodeId, { issuer }] of this.#identities) {
      const [peer] = [...this.#identities].find(([, { roots }]) => !roots.includes(issuer)) ?? [];
      if (peer !== undefined) {
        throw new Violation(
          'anytime_nodesTrustEachOther',
          `${peer} does not trust the certificate of ${nodeId}`,
        );
      }
    }
  }

  onApplied(tx: ReadTx): void {
    const ended = this.#cluster?.caRotation;
    const cluster = tx.cluster();
    this.#cluster = cluster;
    if (ended === undefined || cluster === undefined || cluster.caRotation !== undefined) {
      return;
    }
    this.figures[ended.isCancelled === true ? 'cancelledRotations' : 'rotations'] += 1;
    for (const [nodeId, { roots }] of this.#identities) {
      if (roots.join('') !== cluster.ca.certificatePem) {
        throw new Violation(
          'anytime_oldRootIsUntrusted',
          `the rotation is complete, but ${nodeId} trusts another root`,
        );
      }
    }
  }

  problem(): Problem | undefined {
    const phase = this.#cluster?.caRotation?.phase;
    return (
      phase && { property: 'eventually_caRotationEnds', text: `the CA rotation is in the phase ${phase}` }
    );
  }
}
