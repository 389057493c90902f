import { SwarmError, errorMessage, fromErrorRecord, type ErrorRecord } from '@skep/kernel';
import type { Upgrade, UpgradePackage } from '@skep/model';
import { latestUpgrade } from '@skep/orchestrator';
import { UpgradeAnswer, decodeFrame, encodeFrame, type ManagerAddress } from '@skep/wire';
import type { Logger } from 'pino';

import type { ReadsState } from '../state-access.ts';
import type { Channel } from '../transport/channel.ts';
import type { PackageStore } from './package-store.ts';

const ANSWER_TIMEOUT_MS = 20_000;

export interface PackageCopierPorts extends ReadsState {
  readonly log: Logger;
  readonly nodeId: string;
  readonly packages: Pick<PackageStore, 'find' | 'write'>;
  managers(): readonly ManagerAddress[];
  /** Opens `/upgrade` of another manager. */
  dial(manager: ManagerAddress): Promise<Channel>;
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
    const channel = await this.#ports.dial(manager);
    try {
      const ask = asker(channel);
      let offset = 0;
      // The packages says where it goes on, and takes nothing from the wrong place.
      for (let isWhole = false; !isWhole;) {
        const data = await ask(digest, offset);
        const state = await this.#ports.packages.write({ digest, sizeBytes, offset, data });
        isWhole = state.package !== undefined;
        offset = state.heldBytes;
      }
    } finally {
      channel.close();
    }
  }
}

const isHandingOut = ({ state, nodes }: Upgrade): boolean =>
  (state === 'running' || state === 'paused') &&
  nodes.some(({ step }) => step === 'waiting' || step === 'fetching');

/** Asks for parts of packages, one after the other. @throws SwarmError what the other manager refuses with. */
function asker(channel: Channel): (digest: string, offset: number) => Promise<Uint8Array> {
  let settle: (answer: UpgradeAnswer | SwarmError) => void = () => undefined;
  channel.onFrame((frame) => {
    try {
      settle(decodeFrame(UpgradeAnswer, frame));
    } catch (error) {
      settle(new SwarmError('unavailable', errorMessage(error)));
    }
  });
  channel.onClose(() => {
    settle(new SwarmError('unavailable', 'the connection was closed'));
  });
  return async (digest, offset) => {
    const timer = setTimeout(() => {
      channel.close();
    }, ANSWER_TIMEOUT_MS);
    const answer = await new Promise<UpgradeAnswer | SwarmError>((resolve) => {
      settle = resolve;
      if (channel.isOpen) {
        channel.send(encodeFrame({ t: 'read', digest, offset }));
      } else {
        resolve(new SwarmError('unavailable', 'the connection was closed'));
      }
    });
    clearTimeout(timer);
    if (answer instanceof SwarmError) {
      throw answer;
    }
    if (answer.t === 'refused') {
      throw fromErrorRecord(answer.error as ErrorRecord);
    }
    if (answer.t !== 'part' || answer.data.byteLength === 0) {
      throw new SwarmError('data_loss', "the manager's copy of the package is incomplete");
    }
    return answer.data;
  };
}
