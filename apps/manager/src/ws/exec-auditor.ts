import { Inject, Injectable } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { coded, detailFields, type AuditDetail } from '@skep/controlplane/audit';
import { defined, errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import { actorOf, type Principal } from '../access/principal.ts';
import { LeaderClient } from '../core/leader-client.ts';
import { CONTROL_PLANE, LOGGER } from '../core/tokens.ts';
import { FROM_HEADER, type RequestContext } from '../request/request-context.ts';

/** The route to which followers forward exec audit entries. It is served on the local socket only. */
export const EXEC_AUDIT_PATH = '/internal/v1/audit/exec';

const WAIT_MS = 2000;
const PROGRAM_MAX = 256;

interface Requester {
  readonly principal: Principal;
  readonly context: RequestContext;
}

/**
 * Audits an exec session before it opens. Without a quorum the entry cannot be written, and the session still opens.
 */
@Injectable()
export class ExecAuditor {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  async record(
    { principal, context }: Requester,
    taskId: string,
    program: string | undefined,
  ): Promise<void> {
    try {
      if (!this.leader.hasLeader()) {
        throw new Error('no leader');
      }
      if (this.controlPlane.status().isLeader) {
        await this.write({ principal, context }, taskId, program);
        return;
      }
      await this.controlPlane.forward({
        method: 'POST',
        path: `${EXEC_AUDIT_PATH}/${taskId}?program=${encodeURIComponent(sanitizeProgram(program))}`,
        headers: { 'x-request-id': context.requestId, [FROM_HEADER]: context.from },
        principal,
      });
    } catch (error: unknown) {
      this.logger.warn(
        { taskId, user: principal.id, reason: errorMessage(error) },
        'failed to audit an exec session',
      );
    }
  }

  async write({ principal, context }: Requester, taskId: string, program: string | undefined): Promise<void> {
    const task = this.controlPlane.view((tx) => tx.get('task', taskId));
    const name = task === undefined ? undefined : `${task.serviceName}.${String(task.slot)}`;
    await this.controlPlane.update(
      {
        actor: actorOf(principal),
        principal,
        requestId: context.requestId,
        timeoutMs: WAIT_MS,
        audit: {
          action: 'task.exec',
          target: defined({ kind: 'task', id: taskId, name }),
          ...detailFields(execDetail(program)),
        },
      },
      () => undefined,
    );
  }
}

/** Returns the audit detail of a command. Only the program is recorded, because arguments may be secret. */
export function execDetail(program: string | undefined): AuditDetail {
  return program === undefined || program === ''
    ? coded('shell')
    : coded('program', sanitizeProgram(program));
}

/** Truncates the name and replaces invalid Unicode, so that no name can keep a session out of the audit log. */
function sanitizeProgram(program = ''): string {
  return Buffer.from(program.slice(0, PROGRAM_MAX)).toString();
}
