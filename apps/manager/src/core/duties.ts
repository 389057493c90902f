import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import type { ControlPlane, ControllerPorts, DutyRole, DutySet, LeaderDuty } from '@skep/controlplane';
import type { ControllerFailure } from '@skep/model';

import { CONTROLLER_PORTS, UNFILTERED_CONTROL_PLANE } from './tokens.ts';

/** The ports that the controllers of this manager have in common. */
export interface DutyPorts extends ControllerPorts, Pick<ControlPlane, 'nodeId' | 'view' | 'update'> {
  readonly hostname: string;
  readonly newId: () => string;
}

/** Ties duties to the lifetime of the Nest application: none starts before all providers exist, or outlives them. */
@Injectable()
export class Duties implements OnApplicationBootstrap, OnApplicationShutdown {
  readonly #duties: { readonly duty: LeaderDuty; readonly role: DutyRole | 'any' }[] = [];
  #removers: (() => void)[] = [];

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONTROLLER_PORTS) readonly ports: DutyPorts,
  ) {}

  /** Registers a duty and returns it. Call it from a constructor or a provider factory. The role `any` outlasts elections. */
  add<D extends LeaderDuty>(duty: D, role: DutyRole | 'any' = 'leader'): D {
    this.#duties.push({ duty, role });
    return duty;
  }

  /** Registers the duties of a feature that observes the cluster, which it also does during an upgrade. */
  addAll({ leader, follower }: DutySet): void {
    leader.forEach((duty) => this.add(duty, 'anyLeader'));
    follower.forEach((duty) => this.add(duty, 'follower'));
  }

  /** Returns the failures of the duties that the control plane does not run. */
  failures(): ControllerFailure[] {
    return this.#duties.filter(({ role }) => role === 'any').flatMap(({ duty }) => duty.failure ?? []);
  }

  onApplicationBootstrap(): void {
    this.#removers = this.#duties.map(({ duty, role }) => {
      if (role !== 'any') {
        return this.controlPlane.addDuty(duty, role);
      }
      duty.start();
      return () => {
        duty.stop();
      };
    });
  }

  onApplicationShutdown(): void {
    this.#removers.toReversed().forEach((remove) => remove());
  }
}
