import type { FieldProblem } from '@skep/contract';
import { keptRestrictionWarnings } from '@skep/orchestrator';
import { quarantineMessage } from '@skep/orchestrator/features/releases/quarantined-service';
import type { DeployStackResult } from '@skep/orchestrator/features/stacks/stack';
import type { ReadTx } from '@skep/store';

/** Names the restrictions and rotated secrets that stay after a deploy, although the Compose file lacks them. */
export function restrictionWarnings(tx: ReadTx, { stack, changes }: DeployStackResult): FieldProblem[] {
  const kept = changes.flatMap(({ op, id, desired }) => {
    const stored = op === 'none' ? undefined : tx.get('service', id)?.spec;
    const messages = desired && stored ? keptRestrictionWarnings(desired, stored) : [];
    return messages.map((message) => ({ path: 'labels', code: 'restriction_kept', message }));
  });
  const rotated = changes
    .filter(({ keepsRotation }) => keepsRotation === true)
    .map(({ name }) => ({
      path: name,
      code: 'rotation_kept',
      message: `secret ${name} keeps the value of its last rotation; put that value into its source, or deploy with --reset to restore the old one`,
    }));
  const quarantine = { path: '', code: 'quarantined', message: quarantineMessage(stack.name) };
  return [...(stack.isQuarantined === true ? [quarantine] : []), ...kept, ...rotated];
}
