import { defined } from '@skep/kernel';
import type { Actor, Service } from '@skep/model';
import type { WriteTx } from '@skep/store';

import type { EventDraft } from '../../consensus/state/state-access.ts';
import { revisionOf } from './revision.ts';

export type ServiceChange = 'created' | 'updated' | 'rolled back' | 'removed';

interface ChangedService {
  readonly name: string;
  readonly id?: string | undefined;
}

/** Returns the event for a user's change of a service, made directly or through a stack, a secret or a config. */
export function changeEvent(
  change: ServiceChange,
  { name, id }: ChangedService,
  { actor }: { readonly actor: Actor },
): EventDraft {
  // A rollback is a `service.updated` event, so that filters on that action match it.
  const isRollback = change === 'rolled back';
  return {
    action: `service.${isRollback ? 'updated' : change}`,
    severity: 'info',
    target: defined<EventDraft['target']>({ kind: 'service', id, name }),
    message: `service ${name} was ${change} by ${actor.name}`,
    attributes: { by: actor.name, ...(isRollback ? { rollback: 'true' } : {}) },
  };
}

/** Records the spec in the history in the same entry, so that any revision is a rollback target. */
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
