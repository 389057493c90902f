import { SwarmError } from '@skep/kernel';
import { orderFor } from '@skep/orchestrator';
import { latestUpgrade } from '@skep/orchestrator/admin/upgrades/upgrade';
import { PACKAGE_PART_BYTES, type RpcRequest, type RpcResponse } from '@skep/wire';

import type { ReadsState } from '../../consensus/state/state-access.ts';
import { notLeader } from '../../transport/leader-errors.ts';
import type { PackageStore } from './package-store.ts';
import { isActive, type UpgradeController } from './upgrade-controller.ts';

type Controller = Pick<UpgradeController, 'onReport' | 'onDownload'>;

export interface UpgradeServerPorts extends ReadsState {
  readonly packages: Pick<PackageStore, 'find' | 'read'>;
  /** Returns undefined unless this manager is the leader. */
  controller(): Controller | undefined;
  leaderAddr(): string | undefined;
}

/** Receives the reports of nodes, returns their orders, and serves package downloads. */
export class UpgradeServer {
  readonly #ports: UpgradeServerPorts;

  constructor(ports: UpgradeServerPorts) {
    this.#ports = ports;
  }

  /** @throws SwarmError `not_leader`. */
  report({ report }: RpcRequest<'reportUpgrade'>, nodeId: string): RpcResponse<'reportUpgrade'> {
    const controller = this.#controller();
    const order = orderFor(this.#ports.view(latestUpgrade), nodeId);
    if (order.do !== 'end') {
      controller.onReport(nodeId, report);
    }
    return { t: 'order', order };
  }

  /** @throws SwarmError `not_leader`, `unavailable`, or `permission_denied` without an order to fetch the package. */
  async readPackage(
    { digest, offset }: RpcRequest<'readPackage'>,
    nodeId: string,
  ): Promise<RpcResponse<'readPackage'>> {
    const { packages } = this.#ports;
    const controller = this.#mayCopy(nodeId, digest)
      ? this.#ports.controller()
      : this.#authorizeFetch(nodeId, digest);
    if (packages.find(digest) === undefined) {
      throw new SwarmError('unavailable', 'this manager does not have the package yet');
    }
    controller?.onDownload(nodeId);
    return { t: 'part', data: await packages.read(digest, offset, PACKAGE_PART_BYTES) };
  }

  #controller(): Controller {
    const controller = this.#ports.controller();
    if (controller === undefined) {
      throw notLeader(this.#ports.leaderAddr());
    }
    return controller;
  }

  #authorizeFetch(nodeId: string, digest: string): Controller {
    const controller = this.#controller();
    const order = orderFor(this.#ports.view(latestUpgrade), nodeId);
    if (order.do !== 'fetch' || order.package.digest !== digest) {
      throw new SwarmError('permission_denied', 'this node has no pending upgrade to that package');
    }
    return controller;
  }

  /** A manager may read any package of the active upgrade, from any other manager. */
  #mayCopy(nodeId: string, digest: string): boolean {
    return this.#ports.view((tx) => {
      const upgrade = latestUpgrade(tx);
      const isIncluded = isActive(upgrade) && upgrade.packages.some((each) => each.digest === digest);
      return isIncluded && tx.get('node', nodeId)?.spec.role === 'manager';
    });
  }
}
