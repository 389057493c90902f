import type { EventDraft } from '@skep/controlplane';
import { defined } from '@skep/kernel';

import type { Caller } from '../../../../apps/manager/src/request/request-context.ts';

export type ServiceChange = 'created' | 'updated' | 'removed';

interface ChangedService {
  readonly name: string;
  readonly id?: string | undefined;
}

/** The event of a change that somebody made to a service, by itself or with a stack, a secret or a config. */
export function changeEvent(
  change: ServiceChange,
  { name, id }: ChangedService,
  { actor }: Pick<Caller, 'actor'>,
): EventDraft {
  return {
    action: `service.${change}`,
    severity: 'info',
    target: defined<EventDraft['target']>({ kind: 'service', id, name }),
    message: `service ${name} was ${change} by ${actor.name}`,
    attributes: { by: actor.name },
  };
}
