import type { Node, ServiceSpec } from '@skep/model';
import { constraintSubject, constraintsOf, matchesConstraint } from '@skep/model/constraint';
import { formatNames } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { ServiceState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';
import { MINUTE_MS } from '../time.ts';

const matches = (node: Node, { task }: ServiceSpec): boolean =>
  constraintsOf(task.placement).every((constraint) => matchesConstraint(constraint, constraintSubject(node)));

/** Reports the tasks that run on a node that no longer matches their constraints. They could not restart there. */
export function excludedNodeFindings({ service, summary }: ServiceState, tx: ReadTx): Finding[] {
  const { spec, lastGood } = service;
  const constraints = spec.task.placement?.constraints ?? [];
  if (constraints.length === 0) {
    return [];
  }
  const tasks = summary.slots.flatMap(({ serving }) => serving ?? []);
  const excluded = [...Map.groupBy(tasks, ({ nodeId = '' }) => nodeId)].flatMap(([nodeId, onNode]) => {
    const node = tx.get('node', nodeId);
    // A rollout of new constraints has its own state.
    return node === undefined ||
      matches(node, spec) ||
      (lastGood !== undefined && matches(node, lastGood.spec))
      ? []
      : onNode.map(({ id, slot }) => {
          const name = slot === 0 ? spec.name : `${spec.name}.${String(slot)}`;
          return { id, name: `${name} (${node.description?.hostname ?? nodeId})` };
        });
  });
  const [first] = excluded;
  if (first === undefined) {
    return [];
  }
  const params = {
    self: spec.name,
    tasks: formatNames(excluded.map(({ name }) => name)),
    constraint: constraints.join(', '),
  };
  return [
    {
      subject: serviceSubject(service),
      severity: summary.isJob ? 'info' : 'warning',
      reason: { code: 'service.excludedNode', params },
      taskId: first.id,
      // A replacement that cannot be placed raises the alert of the service.
      alert: summary.unplaced > 0 ? false : { holdMs: 2 * MINUTE_MS },
    },
  ];
}
