import type { AuditHead } from '@skep/model';

import type { Controller } from '../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../consensus/state/state-access.ts';

const CHECK_MS = 2000;

interface StarterPorts extends ChangesState {
  readonly newId: () => string;
  auditHead(): AuditHead | undefined;
}

/** Starts the hash chain of the audit log in a state that was written before 0.4.0, which has none. */
export class AuditChainStarter implements Controller {
  readonly #ports: StarterPorts;

  constructor(ports: StarterPorts) {
    this.#ports = ports;
  }

  async reconcile(): Promise<number> {
    const ports = this.#ports;
    if (ports.auditHead() === undefined && ports.view((tx) => tx.cluster() !== undefined)) {
      const audit = { action: 'audit.startChain', target: { kind: 'cluster' }, startsChain: true } as const;
      await ports.update({ ...leaderContext(ports), audit }, () => undefined);
    }
    return CHECK_MS;
  }
}
