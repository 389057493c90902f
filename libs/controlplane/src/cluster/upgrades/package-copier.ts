import { SwarmError, errorMessage } from '@skep/kernel';
import type { Upgrade, UpgradePackage } from '@skep/model';
import { latestUpgrade } from '@skep/orchestrator/admin/upgrades/upgrade';
import type { ManagerAddress, RpcClient } from '@skep/wire';
import type { Logger } from 'pino';

import type { ReadsState } from '../../consensus/state/state-access.ts';
import type { PackageStore } from './package-store.ts';
import { isActive } from './upgrade-controller.ts';

export interface PackageCopierPorts extends ReadsState {
  readonly log: Logger;
  readonly nodeId: string;
  readonly packages: Pick<PackageStore, 'find' | 'write'>;
  managers(): readonly ManagerAddress[];
  clientOf(manager: ManagerAddress): RpcClient;
}

/**
 * Copies the packages of the active upgrade from other managers. Users upload them only to the leader, and this manager
 * may be the next leader.
 */
export class PackageCopier {
  readonly #ports: PackageCopierPorts;
  #isBusy = false;

  constructor(ports: PackageCopierPorts) {
    this.#ports = ports;
  }

  /** Copies the missing packages, unless a copy is in progress. The next call retries those that failed. */
  async copyMissing(): Promise<void> {
    if (this.#isBusy) {
      return;
    }
    this.#isBusy = true;
    try {
      for (const missing of this.#missing()) {
        await this.#copyFromAny(missing);
      }
    } finally {
      this.#isBusy = false;
    }
  }

  /** Returns no packages once every node has downloaded its own. */
  #missing(): readonly UpgradePackage[] {
    const upgrade = this.#ports.view(latestUpgrade);
    return upgrade === undefined || !isDistributing(upgrade)
      ? []
      : upgrade.packages.filter(({ digest }) => this.#ports.packages.find(digest) === undefined);
  }

  async #copyFromAny(missing: UpgradePackage): Promise<void> {
    const { log, nodeId } = this.#ports;
    for (const manager of this.#ports.managers().filter((each) => each.nodeId !== nodeId)) {
      try {
        await this.#copy(missing, manager);
        return;
      } catch (error) {
        log.debug(
          { from: manager.nodeId, err: errorMessage(error) },
          'failed to copy the package from a manager',
        );
      }
    }
  }

  /** Resumes a partial copy. */
  async #copy({ digest, sizeBytes }: UpgradePackage, manager: ManagerAddress): Promise<void> {
    const connection = this.#ports.clientOf(manager).connect();
    try {
      let offset = 0;
      // The store ignores a part with the wrong offset, and returns the offset to continue from.
      for (let isComplete = false; !isComplete;) {
        const { data } = await connection.call('readPackage', { digest, offset });
        if (data.byteLength === 0) {
          throw new SwarmError('data_loss', "the manager's copy of the package is incomplete");
        }
        const state = await this.#ports.packages.write({ digest, sizeBytes, offset, data });
        isComplete = state.package !== undefined;
        offset = state.heldBytes;
      }
    } finally {
      connection.close();
    }
  }
}

const isDistributing = (upgrade: Upgrade): boolean =>
  isActive(upgrade) && upgrade.nodes.some(({ step }) => step === 'waiting' || step === 'fetching');
