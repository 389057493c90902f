import { SwarmError } from '@skep/kernel';
import { orderFor, latestUpgrade } from '@skep/orchestrator';
import {
  PACKAGE_PART_BYTES,
  UpgradeQuestion,
  decodeFrame,
  encodeFrame,
  toWireError,
  type UpgradeAnswer,
} from '@skep/wire';

import { notLeader } from '../not-leader.ts';
import type { ReadsState } from '../state-access.ts';
import type { Channel } from '../transport/channel.ts';
import type { PackageStore } from './package-store.ts';
import { isActive, type UpgradeController } from './upgrade-controller.ts';

export interface UpgradeServerPorts extends ReadsState {
  readonly packages: Pick<PackageStore, 'find' | 'read'>;
  /** Returns undefined unless this manager is the leader. */
  controller(): Pick<UpgradeController, 'onReport' | 'onDownload'> | undefined;
  leaderAddr(): string | undefined;
}

type PackageRead = Extract<UpgradeQuestion, { t: 'read' }>;

/** Serves `/upgrade`: receives the reports of nodes, returns their orders, and serves package downloads. */
export class UpgradeServer {
  readonly #ports: UpgradeServerPorts;

  constructor(ports: UpgradeServerPorts) {
    this.#ports = ports;
  }

  accept(channel: Channel): void {
    const nodeId = channel.peer?.nodeId ?? '';
    let isBusy = false;
    channel.onFrame((frame) => {
      if (isBusy) {
        channel.close(1008, 'only one request at a time is allowed');
        return;
      }
      isBusy = true;
      void this.#handleFrame(nodeId, frame).then((response) => {
        isBusy = false;
        channel.send(encodeFrame(response));
      });
    });
  }

  /**
   * Handles a report, or a read of a package that the node was ordered to fetch.
   * @throws SwarmError `not_leader`, `permission_denied`, `unavailable`.
   */
  async handle(nodeId: string, request: UpgradeQuestion): Promise<UpgradeAnswer> {
    if (request.t === 'read' && this.#mayCopy(nodeId, request.digest)) {
      return this.#read(nodeId, request);
    }
    const controller = this.#ports.controller();
    if (controller === undefined) {
      throw notLeader(this.#ports.leaderAddr());
    }
    const order = orderFor(this.#ports.view(latestUpgrade), nodeId);
    if (request.t === 'report') {
      if (order.do !== 'end') {
        controller.onReport(nodeId, request.report);
      }
      return { t: 'order', order };
    }
    if (order.do !== 'fetch' || order.package.digest !== request.digest) {
      throw new SwarmError('permission_denied', 'this node has no pending upgrade to that package');
    }
    return this.#read(nodeId, request);
  }

  /** A manager may read any package of the active upgrade, from any other manager. */
  #mayCopy(nodeId: string, digest: string): boolean {
    return this.#ports.view((tx) => {
      const upgrade = latestUpgrade(tx);
      const isIncluded = isActive(upgrade) && upgrade.packages.some((each) => each.digest === digest);
      return isIncluded && tx.get('node', nodeId)?.spec.role === 'manager';
    });
  }

  async #read(nodeId: string, { digest, offset }: PackageRead): Promise<UpgradeAnswer> {
    const { packages } = this.#ports;
    if (packages.find(digest) === undefined) {
      throw new SwarmError('unavailable', 'this manager does not have the package yet');
    }
    this.#ports.controller()?.onDownload(nodeId);
    return { t: 'part', data: await packages.read(digest, offset, PACKAGE_PART_BYTES) };
  }

  async #handleFrame(nodeId: string, frame: Uint8Array): Promise<UpgradeAnswer> {
    try {
      return await this.handle(nodeId, decodeFrame(UpgradeQuestion, frame));
    } catch (error) {
      return { t: 'refused', error: toWireError(error) };
    }
  }
}
