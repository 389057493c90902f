import { Controller, Inject } from '@nestjs/common';

import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { Mutex } from '@skep/io/concurrency';
import { SwarmError, defined, type Clock } from '@skep/kernel';
import { expiredBeforeMsOf } from '@skep/model';
import { ChainVerifier } from '@skep/model/audit-chain';

import type { ManagerConfig } from '../../core/config.ts';
import { CLOCK, CONFIG, CONTROL_PLANE, PROJECTOR } from '../../core/tokens.ts';
import { toAuditView } from '../../history/audit-rows.ts';
import { AuditTable } from '../../history/audit-table.ts';
import type { Projector } from '../../history/projector.ts';
import { Handles, Input } from '../../request/endpoint.decorator.ts';

/** Managers that share a database have different clocks. */
const CLOCK_SKEW_MS = 60_000;

@Controller()
export class AuditVerificationController {
  /** A verification reads the entire table. */
  readonly #mutex = new Mutex();

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(AuditTable) private readonly table: AuditTable,
    @Inject(PROJECTOR) private readonly projector: Projector,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('verifyAudit')
  verify(@Input() { query }: RequestOf<'verifyAudit'>): Promise<ResponseOf<'verifyAudit'>> {
    return this.#mutex.run(() => this.#verify(query));
  }

  async #verify({ from, hash }: RequestOf<'verifyAudit'>['query']): Promise<ResponseOf<'verifyAudit'>> {
    const head = this.controlPlane.auditHead();
    if (head === undefined) {
      throw new SwarmError(
        'failed_precondition',
        'the audit log has no hash chain yet; it starts with the next entry',
      );
    }
    const { logIndex, ...newest } = head;
    if (from !== undefined && from > newest.number) {
      throw new SwarmError(
        'invalid_argument',
        `from must be at most ${String(newest.number)}, the newest entry`,
      );
    }
    await this.projector.catchUp(logIndex);
    const verifier = new ChainVerifier({
      head: newest,
      from,
      hash,
      expiredBeforeMs: this.#expiredBeforeMs(),
    });
    for await (const entry of this.table.newestFirst()) {
      verifier.add(toAuditView(entry));
      if (verifier.isDone) {
        break;
      }
    }
    const expiredBeforeMs = this.#expiredBeforeMs();
    return defined({
      manager: this.config.hostname,
      head: newest,
      expiredBeforeMs,
      ...verifier.finish(expiredBeforeMs),
    });
  }

  #expiredBeforeMs(): number | undefined {
    const settings = this.controlPlane.view((tx) => tx.cluster()?.audit);
    return expiredBeforeMsOf(settings, this.clock.nowMs() + CLOCK_SKEW_MS);
  }
}
