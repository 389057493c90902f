import type { ResponseOf } from '@skep/contract';
import { detailPartsOf } from '@skep/reasons';

import type { Availability, ValueChange } from '../undo/inverse.ts';

export type AuditEntry = ResponseOf<'listAudit'>['items'][number];

export type Revertible =
  | { readonly kind: 'service'; readonly id: string; readonly logIndex: number }
  | ({ readonly kind: 'node' } & ValueChange<Availability>)
  | { readonly kind: 'stack'; readonly name: string };

/** Actions that create a service revision. A restart changes nothing that could be reverted. */
const SPEC_ACTIONS: ReadonlySet<string> = new Set(['service.update', 'service.scale', 'service.rollback']);

/** The first revision of a stack has no predecessor to revert to. */
function isFirstRevision(entry: Pick<AuditEntry, 'detail' | 'detailParts'>): boolean {
  return detailPartsOf(entry).some(({ code, params }) => code === 'revision' && params?.['what'] === '1');
}

/** Returns undefined if the request did not succeed or the console cannot revert it. */
export function revertibleOf(
  entry: Pick<AuditEntry, 'action' | 'outcome' | 'target' | 'detail' | 'detailParts' | 'logIndex'>,
): Revertible | undefined {
  const { action, outcome, target, logIndex } = entry;
  const last = detailPartsOf(entry).at(-1);
  if (outcome !== 'ok') {
    return undefined;
  }
  if (SPEC_ACTIONS.has(action) && target.id !== undefined && last?.code !== 'none') {
    return { kind: 'service', id: target.id, logIndex };
  }
  if (action === 'stack.deploy' && target.name !== undefined) {
    return isFirstRevision(entry) ? undefined : { kind: 'stack', name: target.name };
  }
  const { availabilityBefore: before, availabilityAfter: after } = last?.params ?? {};
  return action !== 'node.update' || target.id === undefined || before === undefined || after === undefined
    ? undefined
    : { kind: 'node', id: target.id, before: before as Availability, after: after as Availability };
}
