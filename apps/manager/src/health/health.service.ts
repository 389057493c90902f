import { Inject, Injectable } from '@nestjs/common';

import type { HealthView, ManagerView } from '@skep/contract';
import type { ControlPlane, ControlPlaneStatus } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import type { Clock } from '@skep/kernel';

import { BUILD, type ManagerConfig } from '../core/config.ts';
import { LeaderClient } from '../core/leader-client.ts';
import { nodeName } from '../core/lookup.ts';
import { CLOCK, CONFIG, UNFILTERED_CONTROL_PLANE, DATABASE, PROJECTOR } from '../core/tokens.ts';
import type { Database } from '../history/database.ts';
import type { Projector } from '../history/projector.ts';
import { RaftReporter } from './raft-reporter.ts';

/** A manager that lags by more than this is not ready. */
const READY_LAG_MS = 10_000;

/** Reports the health of this manager: quorum, apply lag and database. */
@Injectable()
export class HealthService {
  /** The commit index and the time at which the previous mark was found to be applied. */
  #mark: { readonly rev: number; readonly atMs: number };

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(DATABASE) private readonly database: Database,
    @Inject(PROJECTOR) private readonly projector: Projector,
    @Inject(RaftReporter) private readonly raft: RaftReporter,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {
    this.#mark = { rev: controlPlane.status().commitRev, atMs: clock.monotonicMs() };
  }

  /** Changes when the cluster is recreated, which invalidates the stream positions of clients. */
  get epoch(): string {
    return this.controlPlane.status().clusterId;
  }

  managers(): ManagerView[] {
    return this.raft.managers();
  }

  view(): HealthView {
    const status = this.controlPlane.status();
    const self = this.controlPlane.view((tx) => tx.get('node', status.nodeId));
    const dbReason = this.database.reason;
    return {
      build: BUILD,
      node: {
        id: status.nodeId,
        name: self === undefined ? this.config.hostname : nodeName(self),
        role: 'manager',
      },
      rev: status.appliedRev,
      quorum: this.leader.hasLeader(),
      frozenSinceMs: this.leader.frozenSinceMs,
      leader: status.leader?.nodeId ?? null,
      lagMs: this.#lagMs(status),
      managers: this.managers(),
      deps: defined({
        db: this.database.state,
        metrics: 'off',
        dbReason,
        projectedIndex: this.projector.projectedIndex,
      }),
    };
  }

  /** Returns why this manager cannot accept writes, or undefined if it can. The text is public. */
  notReadyReason(): string | undefined {
    const status = this.controlPlane.status();
    if (status.isLeftBehind === true) {
      return 'left behind by the cluster';
    }
    if (!this.leader.hasLeader()) {
      return 'no leader';
    }
    if (status.isLeader && status.disk === 'full') {
      return 'disk full';
    }
    const lagMs = this.#lagMs(status);
    return lagMs > READY_LAG_MS ? `behind by ${String(lagMs)} ms` : undefined;
  }

  /**
   * Returns for how long a committed entry has been unapplied. The manager may catch up many times between two calls,
   * so only entries that stay unapplied across calls count as lag.
   */
  #lagMs({ appliedRev, commitRev }: Pick<ControlPlaneStatus, 'appliedRev' | 'commitRev'>): number {
    const nowMs = this.clock.monotonicMs();
    if (appliedRev >= this.#mark.rev) {
      this.#mark = { rev: commitRev, atMs: nowMs };
    }
    return nowMs - this.#mark.atMs;
  }
}
