import { Inject, Injectable } from '@nestjs/common';

import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { defined, encodeCbor, isDeepEqual } from '@skep/kernel';
import type { ManagerReport } from '@skep/model';

import { Duties } from '../core/duties.ts';
import { UNFILTERED_CONTROL_PLANE, DATABASE } from '../core/tokens.ts';
import type { Database } from '../history/database.ts';
import { CBOR_TYPE } from '../request/body.ts';

export const MANAGER_REPORT_PATH = '/internal/v1/manager-report';
const INTERVAL_MS = 1000;
/** A follower does not always notice the disconnection for which the leader has discarded its report. */
const REPEAT_MS = 10_000;

interface TermReport {
  readonly term: number;
  readonly report: ManagerReport;
}

/** Collects the state of each manager on the leader. A follower also sends its report at once when it changes. */
@Injectable()
export class ManagerReports {
  readonly #received = new Map<string, TermReport>();
  #sent: TermReport | undefined;
  #sentAtMs = 0;

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(DATABASE) private readonly database: Database,
    @Inject(Duties) private readonly duties: Duties,
  ) {
    const reconcile = (): Promise<number> => this.#send().then(() => INTERVAL_MS);
    duties.add(new ControllerLoop(duties.ports, () => ({ reconcile })), 'follower');
  }

  all(): ManagerReport[] {
    const { term, managers } = this.controlPlane.status();
    // A disconnected manager can return as a new process.
    for (const { nodeId } of managers.filter(({ isConnected }) => isConnected === false)) {
      this.#received.delete(nodeId);
    }
    const others = managers.flatMap(({ nodeId }) => this.#received.get(nodeId) ?? []);
    return [this.#own(), ...others.filter((each) => each.term === term).map(({ report }) => report)];
  }

  receive(report: ManagerReport): void {
    this.#received.set(report.nodeId, { term: this.controlPlane.status().term, report });
  }

  #own(): ManagerReport {
    const { nodeId, disk, isLeftBehind = false } = this.controlPlane.status();
    const { state, reason } = this.database;
    const controllers = [...this.controlPlane.dutyFailures(), ...this.duties.failures()];
    return { nodeId, disk, isLeftBehind, database: defined({ state, reason }), controllers };
  }

  async #send(): Promise<void> {
    const { term, leader, isLeader } = this.controlPlane.status();
    const report = this.#own();
    const nowMs = this.duties.ports.clock.monotonicMs();
    const isKnown = isDeepEqual(this.#sent, { term, report }) && nowMs - this.#sentAtMs < REPEAT_MS;
    if (leader === undefined || isLeader || isKnown) {
      return;
    }
    const headers = { 'content-type': CBOR_TYPE };
    const response = await this.controlPlane
      .forward({ method: 'POST', path: MANAGER_REPORT_PATH, headers, body: Buffer.from(encodeCbor(report)) })
      // The leader shows this manager as unchecked until a later attempt succeeds.
      .catch(() => undefined);
    if (response !== undefined && response.status < 500) {
      this.#sent = { term, report };
      this.#sentAtMs = nowMs;
    }
  }
}
