import type { FieldProblem } from '@skep/contract';
import type { Stack } from '@skep/model';
import { keptRestrictionWarnings } from '@skep/orchestrator';
import { quarantineMessage } from '@skep/orchestrator/control/quarantined-service';
import type { StackChange } from '@skep/orchestrator/control/stacks/stack-service';
import type { ReadTx } from '@skep/store';

/** Names the restrictions that the changed services keep, although the Compose file lacks them. */
export function restrictionWarnings(tx: ReadTx, changes: readonly StackChange[]): FieldProblem[] {
  return changes.flatMap(({ op, id, desired }) => {
    const stored = op === 'none' ? undefined : tx.get('service', id)?.spec;
    const messages = desired && stored ? keptRestrictionWarnings(desired, stored) : [];
    return messages.map((message) => ({ path: 'labels', code: 'restriction_kept', message }));
  });
}

export const quarantineWarnings = ({ name, isQuarantined }: Stack): FieldProblem[] =>
  isQuarantined === true ? [{ path: '', code: 'quarantined', message: quarantineMessage(name) }] : [];
