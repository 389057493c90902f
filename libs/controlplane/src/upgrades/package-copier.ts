import { SwarmError, errorMessage } from '@skep/kernel';
import type { Upgrade, UpgradePackage } from '@skep/model';
import { latestUpgrade } from '@skep/orchestrator';
import type { ManagerAddress, RpcClient } from '@skep/wire';
import type { Logger } from 'pino';

import type { ReadsState } from '../state-access.ts';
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
 * Gets the packages of the upgrade under way from another manager that has them. Users give them to the leader alone, and
 * this manager may be the next one.
 */
export class PackageCopier {
  readonly #ports: PackageCopierPorts;
  #isBusy = false;

  constructor(ports: PackageCopierPorts) {
    this.#ports = ports;
  }

  /** Gets what is missing, once at a time; what could not be had is tried again with the next call. */
  async look(): Promise<void> {
    if (this.#isBusy) {
      return;
    }
    this.#isBusy = true;
    try {
      for (const wanted of this.#missing()) {
        await this.#copyFromAny(wanted);
      }
    } finally {
      this.#isBusy = false;
    }
  }

  /** Once every node has its package nobody asks for them any more. */
  #missing(): readonly UpgradePackage[] {
    const upgrade = this.#ports.view(latestUpgrade);
    return upgrade === undefined || !isHandingOut(upgrade)
      ? []
      : upgrade.packages.filter(({ digest }) => this.#ports.packages.find(digest) === undefined);
  }

  async #copyFromAny(wanted: UpgradePackage): Promise<void> {
    const { log, nodeId } = this.#ports;
    for (const manager of this.#ports.managers().filter((each) => each.nodeId !== nodeId)) {
      try {
        await this.#copy(wanted, manager);
        return;
      } catch (error) {
        log.debug(
          { from: manager.nodeId, err: errorMessage(error) },
          'failed to copy the package from a manager',
        );
      }
    }
  }

  /** Goes on where an earlier try ended. */
  async #copy({ digest, sizeBytes }: UpgradePackage, manager: ManagerAddress): Promise<void> {
    const connection = this.#ports.clientOf(manager).connect();
    try {
      let offset = 0;
      // The packages says where it goes on, and takes nothing from the wrong place.
      for (let isWhole = false; !isWhole;) {
        const { data } = await connection.call('readPackage', { digest, offset });
        if (data.byteLength === 0) {
          throw new SwarmError('data_loss', "the manager's copy of the package is incomplete");
        }
        const state = await this.#ports.packages.write({ digest, sizeBytes, offset, data });
        isWhole = state.package !== undefined;
        offset = state.heldBytes;
      }
    } finally {
      connection.close();
    }
  }
}

const isHandingOut = (upgrade: Upgrade): boolean =>
  isActive(upgrade) && upgrade.nodes.some(({ step }) => step === 'waiting' || step === 'fetching');
