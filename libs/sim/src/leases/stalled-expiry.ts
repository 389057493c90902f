import type { LeasePorts } from '@skep/controlplane/parts';

import type { SimProcess } from '../core/sim-process.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import type { SwarmWorld } from '../swarm/swarm-world.ts';

/** Long enough for two elections, and for a node to get a lease and start its task in between. */
const STALL_MS = 12_000;

/**
 * The leader gets no lease requests until it decides an expiry. The requests then arrive again, while the write of that
 * expiry waits. A task that never had a lease must not start in that time.
 */
export class StalledExpiry {
  readonly #world: SwarmWorld;
  #armed: { readonly hasElections: boolean } | undefined;

  constructor(world: SwarmWorld) {
    this.#world = world;
  }

  /** With `hasElections`, another manager leads while the write waits. */
  inject(hasElections: boolean): void {
    this.#armed = { hasElections };
  }

  wrap(ports: LeasePorts, process: SimProcess): LeasePorts {
    return {
      ...ports,
      onRequest: (callback) =>
        ports.onRequest((call) => {
          if (this.#armed === undefined || !this.#world.isSafetyPhase) {
            callback(call);
          }
        }),
      update: (context, change) => {
        const armed = this.#armed;
        if (armed === undefined) {
          return ports.update(context, change);
        }
        this.#armed = undefined;
        if (armed.hasElections) {
          this.#lendLeadership();
        }
        return new Promise<void>((resolve) => process.after(STALL_MS, resolve)).then(() =>
          ports.update(context, change),
        );
      },
    };
  }

  #lendLeadership(): void {
    const { leader, hosts, queue } = this.#world;
    const other = hosts.find((host) => host !== leader && host.manager.member !== undefined);
    const transfer = (from: SimHost | undefined, to: SimHost | undefined): void =>
      from?.manager.member?.transferLeadership(to?.manager.member?.raftId ?? 0);
    queue.after(0, () => transfer(leader, other));
    queue.after(STALL_MS - 3_000, () => transfer(other, leader));
  }
}
