import type { UpgradeService } from '@skep/controlplane/upgrades';
import type { Prng } from '@skep/kernel';
import type { UpgradeOrder, UpgradeReport } from '@skep/model';

import type { AnytimeUpgradeLimitHolds } from '../checkers/anytime-upgrade-limit-holds.ts';
import { restartProcesses } from '../swarm/nemesis.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import type { SwarmWorld } from '../swarm/swarm-world.ts';

const POLL_MS = 1_500;
const RESTART_CHECK_MS = 250;
const INSTALL_MS_MAX = 12_000;
const INSTALL_FAILURE_SHARE = 0.1;

/** Calls the server of the leader that notified the host. Resolves with undefined if the call fails. */
export type LeaderRequest = <T>(
  call: (server: UpgradeService['server']) => T | Promise<T>,
) => Promise<T | undefined>;

export interface HostUpgraderPorts {
  readonly world: SwarmWorld;
  readonly host: SimHost;
  readonly random: Prng;
  readonly checker: AnytimeUpgradeLimitHolds;
  readonly onInstall: () => void;
}

/** Fake of a host's side of an upgrade. Its packages and its installer survive a crash of the agent. */
export class HostUpgrader {
  version = '1';
  readonly #ports: HostUpgraderPorts;
  readonly #packages = new Set<string>();
  #installation: UpgradeReport['installation'];
  /** The incarnation of the agent process that is polling the leader. */
  #pollingLife: number | undefined;

  constructor(ports: HostUpgraderPorts) {
    this.#ports = ports;
  }

  /** Polls for orders until there are none, a request fails or the agent crashes. */
  async poll(send: LeaderRequest): Promise<void> {
    const { nodeId, agent } = this.#ports.host;
    const { process } = agent;
    if (this.#pollingLife === process.life) {
      return;
    }
    this.#pollingLife = process.life;
    for (;;) {
      const report = { holds: [...this.#packages], installation: this.#installation };
      const response = await send((server) => server.report({ report }, nodeId));
      if (response === undefined || !(await this.#execute(response.order, send))) {
        break;
      }
      await new Promise<void>((resolve) => process.after(POLL_MS, resolve));
    }
    this.#pollingLife = undefined;
  }

  /** Returns whether to continue polling. */
  async #execute(order: UpgradeOrder, send: LeaderRequest): Promise<boolean> {
    if (order.do === 'fetch') {
      const { digest } = order.package;
      const { nodeId } = this.#ports.host;
      if ((await send((server) => server.readPackage({ digest, offset: 0 }, nodeId))) === undefined) {
        return false;
      }
      this.#packages.add(digest);
    } else if (order.do === 'install') {
      this.#install(order);
    }
    return order.do !== 'end';
  }

  /** Runs each attempt once, and one installer at a time. */
  #install({ run, attempt, package: { version } }: Extract<UpgradeOrder, { do: 'install' }>): void {
    const { world, host, random, checker } = this.#ports;
    const last = this.#installation;
    if (last?.isRunning === true || (last?.run === run && last.attempt === attempt)) {
      return;
    }
    this.#installation = { run, attempt, isRunning: true, words: '' };
    world.trace.record(world.queue.nowMs, 'install', host.number);
    world.check(() => checker.onStarted(host.nodeId, host.role));
    this.#ports.onInstall();
    const finish = (exitCode: number): void => {
      this.#installation = { run, attempt, exitCode, words: '' };
      checker.onEnded(host.nodeId);
    };
    world.queue.after(1 + random.nextInt(INSTALL_MS_MAX), () => {
      if (world.isSafetyPhase && random.chance(INSTALL_FAILURE_SHARE)) {
        finish(1);
        return;
      }
      restartProcesses(world, host);
      this.#whenRestarted(() => {
        finish(0);
        this.version = version;
        host.agent.reconnect();
      });
    });
  }

  /** A real agent reports the new version only once its manager runs that version too. */
  #whenRestarted(run: () => void): void {
    const { world, host } = this.#ports;
    world.queue.after(RESTART_CHECK_MS, () => {
      const { agent, manager } = host;
      if (agent.process.isUp && !agent.process.isPaused && manager.isEnabled === manager.process.isUp) {
        run();
      } else {
        this.#whenRestarted(run);
      }
    });
  }
}
