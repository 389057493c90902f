import { Inject, Injectable } from '@nestjs/common';

import type { ControlPlane } from '@skep/controlplane';
import { floatingIpLoop, httpHookClient, type FloatingIpLoop } from '@skep/controlplane/floating-ip';
import type { FloatingIpHookStatus } from '@skep/model/floating-ip';

import { AuditLog } from '../../audit/audit-log.ts';
import { Duties } from '../../core/duties.ts';
import { UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';

/** Runs the controller of the floating IP on the leader. */
@Injectable()
export class FloatingIpService {
  readonly #loop: FloatingIpLoop;

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) controlPlane: ControlPlane,
    @Inject(Duties) duties: Duties,
    @Inject(AuditLog) auditLog: AuditLog,
    @Inject(FindingsService) findings: FindingsService,
  ) {
    this.#loop = duties.add(
      floatingIpLoop({
        ...duties.ports,
        watch: (options) => controlPlane.watch(options),
        confirmQuorum: () => controlPlane.catchUp(),
        provider: httpHookClient,
        auditCredentialUse: (use) => void auditLog.recordRepeatedCredentialUse(use),
      }),
      'anyLeader',
    );
    findings.addSource(() => ({ floatingIpHook: this.hookStatus }));
  }

  get hookStatus(): FloatingIpHookStatus | undefined {
    return this.#loop.current?.status;
  }
}
