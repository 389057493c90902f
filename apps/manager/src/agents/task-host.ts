import { SwarmError, defined } from '@skep/kernel';
import type { Task } from '@skep/model';
import { resolveTask } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';

import type { AuditNote } from '../audit/audit-log.ts';
import { nodeName, taskName } from '../core/lookup.ts';
import type { NodeRef } from './hosts.service.ts';

export interface TaskHost {
  readonly task: Task;
  readonly host: NodeRef;
  readonly target: AuditNote['target'];
}

/** Finds the node that serves the ports and files of a task. @throws SwarmError if it has none. */
export function findTaskHost(tx: ReadTx, ref: string): TaskHost {
  const task = resolveTask(tx, ref);
  const node = tx.get('node', task.nodeId ?? '');
  if (node === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `task ${task.id} is ${task.status.state} and has no container`,
    );
  }
  return {
    task,
    host: { nodeId: node.id, node: nodeName(node) },
    target: defined({ kind: 'task', id: task.id, name: taskName(task) }),
  };
}
