import { oneOffKindOf, type Task } from '@skep/model';
import type { ExecEnded } from '@skep/wire';

import type { AuditDraft } from '../../../consensus/state/state-access.ts';

/** The reporting node, and the task in its report, if any. */
interface Reporter {
  readonly nodeId: string;
  readonly node: string;
  readonly task: Pick<Task, 'id' | 'nodeId' | 'serviceName' | 'slot' | 'oneOff'> | undefined;
}

/** Returns the audit entry for the end of an exec session. Undefined if the task belongs to another node. */
export function execEndAudit(ended: ExecEnded, { nodeId, node, task }: Reporter): AuditDraft | undefined {
  const reason = {
    exit: `exit code ${String(ended.exitCode ?? 0)}`,
    closed: 'closed',
    left: 'no client reconnected',
    stopped: 'the agent restarted',
  }[ended.why];
  const detail = `exec session of ${ended.ownerName} ended: ${reason}`;
  if (ended.container !== undefined) {
    return {
      action: 'container.execEnd',
      target: { kind: 'container', name: ended.container },
      detail: `on ${node}: ${detail}`,
      detailParts: [
        { code: 'onNode', params: { what: node } },
        { code: 'text', params: { what: detail } },
      ],
    };
  }
  return task?.nodeId === nodeId
    ? {
        action: 'task.execEnd',
        target: {
          kind: 'task',
          id: task.id,
          name: `${task.serviceName}.${oneOffKindOf(task) ?? String(task.slot)}`,
        },
        detail,
      }
    : undefined;
}
