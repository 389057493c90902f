import { errorMessage } from '@skep/kernel';
import type { Node } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { AgentMessage } from '@skep/wire';

import { execEndAudit } from './exec-audit.ts';
import { systemContext } from './node-status.ts';
import type { NodeUpdatePorts } from './node-update-ports.ts';

export function storeDescription(
  ports: NodeUpdatePorts,
  nodeId: string,
  description: NonNullable<Node['description']>,
): void {
  ports
    .update(systemContext(ports), (tx) => tx.patch('node', nodeId, { description }))
    .catch((error: unknown) => {
      ports.log.warn({ nodeId, err: errorMessage(error) }, 'failed to store the node description');
    });
}

/** Audits the end of an exec session. The actor is the node, because the user name is only the node's claim. */
export function recordExecEnd(
  ports: NodeUpdatePorts,
  nodeId: string,
  ended: Extract<AgentMessage, { t: 'shellEnded' }>,
): void {
  const audit = ports.view((tx) =>
    execEndAudit(ended, {
      nodeId,
      node: nodeTitle(tx, nodeId),
      task: tx.get('task', ended.taskId ?? ''),
    }),
  );
  if (audit === undefined) {
    return;
  }
  const context = systemContext<undefined>(ports, { name: `node:${nodeId}`, from: 'dispatcher' });
  ports
    .update({ ...context, audit }, () => undefined)
    .catch((error: unknown) => {
      ports.log.warn(
        { nodeId, err: errorMessage(error) },
        'failed to write the end of an exec session to the audit log',
      );
    });
}
