import { Inject, Injectable } from '@nestjs/common';

import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { HealthMonitor } from '@skep/controlplane/health';
import type { HealthReport, Observations } from '@skep/health';

import { Duties } from '../core/duties.ts';
import { LeaderClient } from '../core/leader-client.ts';
import { UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';
import { ManagerReports } from './manager-reports.ts';

/** Connects the health monitor to what this manager observes. */
@Injectable()
export class FindingsService {
  readonly #sources: (() => Partial<Observations>)[] = [];
  readonly #monitor: HealthMonitor;

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
    @Inject(ManagerReports) private readonly managers: ManagerReports,
    @Inject(Duties) duties: Duties,
  ) {
    this.#monitor = new HealthMonitor({ ...duties.ports, observe: () => this.#observe() });
    duties.add(new ControllerLoop(duties.ports, () => this.#monitor), 'anyLeader');
  }

  /** Adds the state that a feature keeps in memory to the input of the checks. */
  addSource(source: () => Partial<Observations>): void {
    this.#sources.push(source);
  }

  report(): Promise<HealthReport> {
    return this.#monitor.reportInSlices();
  }

  #observe(): Observations {
    const observations: Observations = {
      isLeader: this.controlPlane.status().isLeader,
      quorumLoss: this.leader.quorumLoss,
      usage: this.controlPlane.usage(),
      managers: this.managers.all(),
    };
    this.#sources.forEach((source) => Object.assign(observations, source()));
    return observations;
  }
}
