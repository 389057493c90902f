import type { EventDraft } from '@skep/controlplane';
import type { Node } from '@skep/model';

import { nodeName } from '../../core/lookup.ts';
import type { Caller } from '../../request/request-context.ts';

/** Tasks move when a node is drained, and come when it is back: whoever wonders why finds who did it. */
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
