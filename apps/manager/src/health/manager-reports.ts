import { Inject, Injectable } from '@nestjs/common';

import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { defined, encodeCbor, isDeepEqual } from '@skep/kernel';
import type { ManagerReport } from '@skep/model';

import { Duties } from '../core/duties.ts';
import { CONTROL_PLANE, DATABASE } from '../core/tokens.ts';
import type { Database } from '../history/database.ts';
import { CBOR_TYPE } from '../request/body.ts';

export const MANAGER_REPORT_PATH = '/internal/v1/manager-report';
const INTERVAL_MS = 1000;

interface TermReport {
  readonly term: number;
  readonly report: ManagerReport;
}

/** Collects the state of each manager on the leader. A follower sends its report once per term, and when it changes. */
@Injectable()
export class ManagerReports {
  readonly #received = new Map<string, TermReport>();
  #sent: TermReport | undefined;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(DATABASE) private readonly database: Database,
    @Inject(Duties) private readonly duties: Duties,
  ) {
    const reconcile = (): Promise<number> => this.#send().then(() => INTERVAL_MS);
    duties.add(new ControllerLoop(duties.ports, () => ({ reconcile })), 'follower');
  }

  all(): ManagerReport[] {
    const { term, managers } = this.controlPlane.status();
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
    if (leader === undefined || isLeader || isDeepEqual(this.#sent, { term, report })) {
      return;
    }
    const headers = { 'content-type': CBOR_TYPE };
    const response = await this.controlPlane
      .forward({ method: 'POST', path: MANAGER_REPORT_PATH, headers, body: Buffer.from(encodeCbor(report)) })
      // The leader shows this manager as unchecked until a later attempt succeeds.
      .catch(() => undefined);
    // An older leader responds with 404.
    if (response !== undefined && response.status < 500) {
      this.#sent = { term, report };
    }
  }
}
