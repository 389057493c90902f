import { setTimeout as delay } from 'node:timers/promises';

import type { Logger } from 'pino';

import { errorMessage } from '@skep/kernel';
import type { NodeRole } from '@skep/model';

const ROLE_RETRY_MS = 1_000;

export interface RoleFollowerPorts {
  readonly log: Logger;
  /** Undefined outside a swarm. */
  role(): NodeRole | undefined;
  /** Renews the certificate, switches to the role in it, and returns that role. */
  switchRole(): Promise<NodeRole>;
}

/** Reconciles this node's role with the desired role, and retries until they match. */
export class RoleFollower {
  readonly #ports: RoleFollowerPorts;
  #desired: NodeRole | undefined;
  #isFollowing = false;

  constructor(ports: RoleFollowerPorts) {
    this.#ports = ports;
  }

  follow(role: NodeRole): void {
    this.#desired = role;
    if (this.#isFollowing) {
      return;
    }
    this.#isFollowing = true;
    void this.#run().finally(() => {
      this.#isFollowing = false;
    });
  }

  async #run(): Promise<void> {
    const { log } = this.#ports;
    const role = (): NodeRole | undefined => this.#ports.role();
    while (this.#desired !== undefined && role() !== undefined && this.#desired !== role()) {
      try {
        if ((await this.#ports.switchRole()) !== this.#desired) {
          await delay(ROLE_RETRY_MS);
        }
      } catch (error) {
        log.warn(
          { role: this.#desired, err: errorMessage(error) },
          'failed to switch to the desired role; retrying',
        );
        await delay(ROLE_RETRY_MS);
      }
    }
  }
}
