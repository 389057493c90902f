import type { AuditHead } from '@skep/model';
import { canExtendAudit } from '@skep/orchestrator/control/audit';

import type { Controller } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';

const CHECK_MS = 2000;

interface StarterPorts extends ChangesState {
  readonly newId: () => string;
  auditHead(): AuditHead | undefined;
}

/** Starts the hash chain of the audit log when the last manager is upgraded. A new cluster has it from its first entry. */
export class AuditChainStarter implements Controller {
  readonly #ports: StarterPorts;

  constructor(ports: StarterPorts) {
    this.#ports = ports;
  }

  async reconcile(): Promise<number> {
    const ports = this.#ports;
    if (
      ports.auditHead() === undefined &&
      ports.view((tx) => tx.cluster() !== undefined && canExtendAudit(tx))
    ) {
      const audit = { action: 'audit.startChain', target: { kind: 'cluster' }, startsChain: true } as const;
      await ports.update({ ...leaderContext(ports), audit }, () => undefined);
    }
    return CHECK_MS;
  }
}
