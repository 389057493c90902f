import type { LeaderDuty } from '@skep/controlplane';
import { isBehind } from '@skep/controlplane/parts';
import { UpgradeService } from '@skep/controlplane/upgrades';
import { isSwarmError } from '@skep/kernel';
import { UPGRADE_LABEL, type NodeDescription, type Upgrade, type UpgradePackage } from '@skep/model';
import {
  beginUpgrade,
  latestUpgrade,
  planClusterUpgrade,
  replaceUpgrade,
  resumeUpgrade,
} from '@skep/orchestrator/admin/upgrades/upgrade';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import { AnytimeUpgradeLimitHolds } from '../checkers/anytime-upgrade-limit-holds.ts';
import { drawLatencyMs } from '../raft/sim-network.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { HostUpgrader, type LeaderRequest } from './host-upgrader.ts';

const PACKAGE: UpgradePackage = {
  digest: 'a'.repeat(64),
  sizeBytes: 1,
  kind: 'deb',
  architecture: 'amd64',
  version: '2',
};
const OPERATOR_MS = 3_000;
/** At every third pause, the operator starts a new upgrade instead of resuming. */
const START_OVER_EVERY = 3;
const REQUEST_TIMEOUT_MS = 20_000;
/** The share of installations during which the leadership moves. */
const FAILOVER_SHARE = 0.5;

/**
 * Upgrades the cluster once, with the real controllers and server. An operator starts the upgrade, and resumes it when it
 * pauses.
 */
export class UpgradeExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #settings: Pick<Upgrade, 'parallel' | 'monitorMs' | 'timeoutMs'>;
  readonly #hosts: ReadonlyMap<string, HostUpgrader>;
  /** The managers that have the package on their disk. */
  readonly #holders = new Set<string>();
  readonly #figures = { upgradeFailovers: 0 };
  #upgrade: Upgrade | undefined;
  #lastId = 0;
  readonly #ids = { newId: (): string => `upgrade${String((this.#lastId += 1))}` };

  constructor(context: ExtensionContext) {
    const { world, random } = context;
    this.#context = context;
    this.#settings = {
      parallel: random.pick([1, 1, 2]),
      monitorMs: random.pick([0, 2_000, 5_000]),
      timeoutMs: random.pick([30_000, 60_000]),
    };
    const managers = world.hosts.filter(({ role }) => role === 'manager');
    const checker = new AnytimeUpgradeLimitHolds(this.#settings.parallel);
    const onInstall = (): void => {
      if (world.isSafetyPhase && random.chance(FAILOVER_SHARE)) {
        world.queue.after(0, () => this.#transferLeadership(random.pick(managers)));
      }
    };
    this.#hosts = new Map(
      world.hosts.map((host) => [host.nodeId, new HostUpgrader({ world, host, random, checker, onInstall })]),
    );
  }

  engineOf(nodeId: string): NodeDescription['engine'] {
    const version = this.#hosts.get(nodeId)?.version ?? '';
    return { version, labels: { [UPGRADE_LABEL]: 'deb' } };
  }

  start(): void {
    const { world, random } = this.#context;
    world.queue.after(random.nextInt(Math.floor(world.scenario.safetyMs / 2)), () => {
      world.queue.every(OPERATOR_MS, () => this.#operate());
    });
  }

  duties(manager: ManagerParts): Duties {
    const { ports } = manager;
    const service = this.#newService(manager);
    ports.onApplied((applied) => service.onApplied(applied));
    manager.dispatcher.onSession((id) => service.loop.current?.onSession(id));
    const onElected: LeaderDuty = { start: () => this.#onElected(manager), stop: () => undefined };
    return { leader: [service.loop, onElected] };
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    if (events.some(({ kind }) => kind === 'upgrade')) {
      this.#upgrade = latestUpgrade(tx);
    }
  }

  problem(): Problem | undefined {
    const outdated = [...this.#hosts]
      .filter(([, { version }]) => version !== PACKAGE.version)
      .map(([nodeId]) => nodeId);
    const { state = 'not started', nodes = [] } = this.#upgrade ?? {};
    if (state === 'done' && outdated.length === 0) {
      return undefined;
    }
    const steps = nodes.map(({ nodeId, step, failure }) => `${nodeId} ${failure ?? step}`).join(', ');
    const text = `the upgrade is ${state} (${steps}); outdated hosts: ${outdated.join(', ')}`;
    return { property: 'eventually_upgradeCompletes', text };
  }

  get figures(): Readonly<Record<string, number>> {
    const upgraded = [...this.#hosts.values()].filter(({ version }) => version === PACKAGE.version);
    return { ...this.#figures, upgradedHosts: upgraded.length };
  }

  #newService(manager: ManagerParts): UpgradeService {
    const { world } = this.#context;
    const self = this.#context.world.hostOf(manager.nodeId);
    const service: UpgradeService = new UpgradeService({
      ...manager.ports,
      packages: {
        find: () => (this.#holders.has(self.nodeId) ? PACKAGE : undefined),
        read: () => Promise.resolve(new Uint8Array(PACKAGE.sizeBytes)),
        clear: () => void this.#holders.delete(self.nodeId),
      },
      copyPackages: () => {
        const hasSource = world.hosts.some(
          (host) => this.#holders.has(host.nodeId) && host.manager.process.isUp && this.#canReach(self, host),
        );
        if (hasSource) {
          this.#holders.add(self.nodeId);
        }
        return Promise.resolve();
      },
      isBehind: (nodeId) => isBehind(manager.raftStatus(), nodeId),
      leaderAddr: () => manager.raftStatus().leader?.addr,
      notify: (nodeId) => {
        const host = this.#context.world.hostOf(nodeId);
        if (world.sessions.between(manager, nodeId) !== undefined && this.#canReach(self, host)) {
          const send = this.#connect(host, self, service);
          host.agent.process.post(this.#latencyMs(), () => {
            world.guard(this.#hosts.get(nodeId)?.poll(send) ?? Promise.resolve());
          });
        }
      },
    });
    return service;
  }

  /** Requests are function calls that are delayed, and are lost in a partition or a crash. */
  #connect(host: SimHost, leader: SimHost, { server }: UpgradeService): LeaderRequest {
    const { world } = this.#context;
    const { life } = leader.manager.process;
    return (call) =>
      new Promise((resolve) => {
        const { process } = host.agent;
        const agentLife = process.life;
        process.after(REQUEST_TIMEOUT_MS, () => resolve(undefined));
        const serve = async (): Promise<void> => {
          const response = await Promise.resolve(server)
            .then(call)
            .catch((error: unknown) => {
              if (!isSwarmError(error)) {
                throw error;
              }
              return undefined;
            });
          if (this.#canReach(host, leader)) {
            world.queue.after(this.#latencyMs(), () => process.whenAwake(() => resolve(response), agentLife));
          }
        };
        if (leader.manager.process.life !== life) {
          process.after(1, () => resolve(undefined));
        } else if (this.#canReach(host, leader)) {
          leader.manager.process.post(this.#latencyMs(), () => world.guard(serve()));
        }
      });
  }

  #onElected({ ports }: ManagerParts): void {
    const { world, plant } = this.#context;
    const upgrade = ports.view(latestUpgrade);
    if (upgrade?.state !== 'running') {
      return;
    }
    this.#figures.upgradeFailovers += 1;
    if (plant === 'forgetInstallation') {
      // Planted bug: a new leader does not wait for the installations that the former one ordered.
      const nodes = upgrade.nodes.map((node) =>
        node.step === 'installing' ? { ...node, step: 'done' as const } : node,
      );
      world.queue.after(0, () => {
        world.guard(world.requests.command((tx) => replaceUpgrade(tx, { ...upgrade, nodes }, this.#ids)));
      });
    }
  }

  /** Uploads the package to the leader, then starts or resumes the upgrade. */
  #operate(): void {
    const { world } = this.#context;
    const leader = this.#leader();
    const plane = leader?.manager.plane;
    if (leader === undefined || plane === undefined || (this.#upgrade?.state ?? 'paused') !== 'paused') {
      return;
    }
    this.#holders.add(leader.nodeId);
    world.guard(
      world.requests.asUser((context) => plane.replica.update(context, (tx) => this.#startOrResume(tx))),
    );
  }

  #startOrResume(tx: WriteTx): void {
    const upgrade = latestUpgrade(tx);
    const canBegin =
      tx.list('node').every(({ status }) => status.state === 'ready') &&
      planClusterUpgrade(tx, [PACKAGE]).blockers.length === 0;
    if (canBegin && (upgrade?.decisions ?? 0) % START_OVER_EVERY === 0) {
      beginUpgrade(tx, { ...this.#settings, packages: [PACKAGE], skipMissing: true }, this.#ids);
    } else if (upgrade !== undefined) {
      resumeUpgrade(tx, this.#ids);
    }
  }

  #transferLeadership(to: SimHost): void {
    this.#leader()?.manager.member?.transferLeadership(to.manager.member?.raftId ?? 0);
  }

  #leader(): SimHost | undefined {
    return this.#context.world.hosts.find(
      ({ manager }) => manager.plane?.isLeading === true && !manager.process.isPaused,
    );
  }

  #canReach(a: SimHost, b: SimHost): boolean {
    return this.#context.world.network.areConnected(a.number, b.number);
  }

  #latencyMs(): number {
    return drawLatencyMs(this.#context.random, this.#context.world.scenario.latencyMs);
  }
}
