import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { errorMessage } from '@skep/kernel';
import { isUnknownToLeader } from '@skep/orchestrator';
import type { Logger } from 'pino';

import { localPrincipal } from '../../access/principal.ts';
import { Ids } from '../../core/ids.ts';
import { FROM_HEADER } from '../../request/request-context.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { CONFIG, CONTROL_PLANE, LOGGER } from '../../core/tokens.ts';

const LOOK_MS = 3_000;

/**
 * Takes over the leadership while a manager leads that knows nothing of the upgrade under way: those of version 0.1.0
 * would let it stand still. The managers that know of it ask one after the other.
 */
@Injectable()
export class UpgradeLeadership implements OnApplicationBootstrap, OnApplicationShutdown {
  #timer: NodeJS.Timeout | undefined;
  /** How often in a row the upgrade was seen standing still, and below whom. */
  #looks = 0;
  #below: string | undefined;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: Pick<ManagerConfig, 'hostname'>,
    @Inject(Ids) private readonly ids: Pick<Ids, 'newId'>,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    this.#timer = setInterval(() => void this.look(), LOOK_MS).unref();
  }

  onApplicationShutdown(): void {
    clearInterval(this.#timer);
  }

  async look(): Promise<void> {
    const { isLeader, leader, managers } = this.controlPlane.status();
    const isStill =
      !isLeader &&
      leader !== undefined &&
      this.controlPlane.view((tx) => isUnknownToLeader(tx, leader.nodeId));
    // One that has just been elected says only then what it knows: the count begins again with each.
    this.#looks = isStill ? (leader.nodeId === this.#below ? this.#looks : 0) + 1 : 0;
    this.#below = leader?.nodeId;
    const others = managers.map(({ nodeId }) => nodeId).filter((nodeId) => nodeId !== leader?.nodeId);
    if (this.#looks > 1 + others.sort().indexOf(this.controlPlane.nodeId)) {
      this.#looks = 0;
      await this.#takeOver();
    }
  }

  async #takeOver(): Promise<void> {
    const { hostname } = this.config;
    this.logger.info('the leader is too old to continue the upgrade; requesting leadership');
    try {
      await this.controlPlane.forward({
        method: 'POST',
        path: '/api/v1/cluster/raft/transfer',
        headers: {
          'content-type': 'application/json',
          'x-request-id': this.ids.newId(),
          [FROM_HEADER]: hostname,
        },
        body: Buffer.from(JSON.stringify({ node: this.controlPlane.nodeId })),
        principal: localPrincipal(hostname, 'api'),
      });
    } catch (error) {
      // The connection to the former leader may end before its answer is here.
      this.logger.debug({ err: errorMessage(error) }, 'the previous leader did not respond');
    }
  }
}
