import { Inject, Injectable } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import {
  OutageFile,
  heartbeatLoop,
  quorumNotifier,
  sendHeartbeat,
  sendMessage,
  type HeartbeatLoop,
} from '@skep/controlplane/notifications';

import { AuditLog } from '../../audit/audit-log.ts';
import { Duties } from '../../core/duties.ts';
import { LeaderClient } from '../../core/leader-client.ts';
import { UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';

/** Runs the two ways of reporting a cluster without a leader: the survivors' alert, and the end of the heartbeats. */
@Injectable()
export class OutageAlerts {
  readonly heartbeat: HeartbeatLoop;

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) controlPlane: ControlPlane,
    @Inject(Duties) duties: Duties,
    @Inject(AuditLog) auditLog: AuditLog,
    @Inject(LeaderClient) leader: LeaderClient,
    @Inject(OutageFile) storage: OutageFile,
    @Inject(FindingsService) findings: FindingsService,
  ) {
    const notifier = quorumNotifier({
      ...duties.ports,
      storage,
      status: () => controlPlane.status(),
      frozenSinceMs: () => leader.frozenSinceMs,
      send: sendMessage,
      auditCredentialUse: (use) => void auditLog.recordRepeatedCredentialUse(use),
    });
    duties.add(notifier, 'any');
    this.heartbeat = duties.add(
      heartbeatLoop({
        ...duties.ports,
        confirmQuorum: () => controlPlane.catchUp(),
        send: sendHeartbeat,
        auditCredentialUse: (use) => void auditLog.recordRepeatedCredentialUse(use),
      }),
      'anyLeader',
    );
    findings.addSource(() => ({ heartbeat: this.heartbeat.current?.status }));
  }
}
