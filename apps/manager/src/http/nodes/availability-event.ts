import type { EventDraft } from '@skep/controlplane';
import type { Node } from '@skep/model';

import { nodeName } from '../../core/lookup.ts';
import type { Caller } from '../../request/request-context.ts';

/** Returns the event of an availability change. It names the actor, which explains why tasks moved. */
export function availabilityEvents(
  before: Node,
  after: Node,
  { actor }: Pick<Caller, 'actor'>,
): EventDraft[] {
  const { availability } = after.spec;
  const name = nodeName(after);
  return availability === before.spec.availability
    ? []
    : [
        {
          action: `node.${availability}`,
          severity: 'info',
          target: { kind: 'node', id: after.id, name },
          message: `node ${name} was set to ${availability} by ${actor.name}`,
          attributes: { by: actor.name },
        },
      ];
}
