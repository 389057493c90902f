import { defined } from '@skep/kernel';
import type { Actor, Service } from '@skep/model';
import type { WriteTx } from '@skep/store';

import type { EventDraft } from '../state/state-access.ts';
import { revisionOf } from './revision.ts';

export type ServiceChange = 'created' | 'updated' | 'removed';

interface ChangedService {
  readonly name: string;
  readonly id?: string | undefined;
}

/** The event of a change that somebody made to a service, by itself or with a stack, a secret or a config. */
export function changeEvent(
  change: ServiceChange,
  { name, id }: ChangedService,
  { actor }: { readonly actor: Actor },
): EventDraft {
  return {
    action: `service.${change}`,
    severity: 'info',
    target: defined<EventDraft['target']>({ kind: 'service', id, name }),
    message: `service ${name} was ${change} by ${actor.name}`,
    attributes: { by: actor.name },
  };
}

/** Puts the spec into the history in the same entry, so that any of them can be gone back to. */
export function recordRevision(
  tx: WriteTx,
  service: Service,
  { actor }: { readonly actor: Actor },
  message?: string,
): void {
  const revision = revisionOf(service, tx.logIndex);
  if (revision === undefined) {
    return;
  }
  tx.record(
    defined({
      type: 'serviceRevision',
      atMs: tx.nowMs,
      actor,
      serviceId: service.id,
      revision,
      spec: service.spec,
      message,
    }),
  );
}
