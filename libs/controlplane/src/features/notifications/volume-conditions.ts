import { VolumeIndex, explainProblem, problemOf } from '@skep/orchestrator';
import { stackOf } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { BoundCopy } from './condition-types.ts';

/** After a restore of the cluster state, the node with the current copy may need this long to reconnect. */
const SUCCESSOR_HOLD_MS = 60_000;

export function boundCopies(tx: ReadTx): BoundCopy[] {
  const index = new VolumeIndex(tx);
  return tx.list('volume').flatMap((copy): BoundCopy | [] => {
    const [service] = index.boundServices(copy);
    if (service === undefined) {
      return [];
    }
    const key = `copy:${copy.id}`;
    // The kind is `service`, so that existing channels and their stack filters receive it.
    const subject = {
      kind: 'service',
      name: service.spec.name,
      stack: stackOf(service.spec.labels),
    } as const;
    const problem = problemOf(index, copy);
    if (problem === undefined) {
      return { key, subject, condition: undefined };
    }
    const { code, params = {} } = explainProblem(copy, problem).reason;
    const holdMs = problem === 'empty' || problem === 'absent' ? 0 : SUCCESSOR_HOLD_MS;
    return {
      key,
      subject,
      condition: { ...subject, key, severity: 'error', finding: { code, params }, holdMs },
    };
  });
}
