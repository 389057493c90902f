import type { UpdateContext } from '../api/control-plane-api.ts';

/** The context of a change that the leader makes without a request. */
export function leaderContext<T>(
  { newId }: { readonly newId: () => string },
  events: NonNullable<UpdateContext<T>['events']> = [],
): UpdateContext<T> {
  return { actor: { name: 'system', from: 'leader', via: 'system' }, requestId: newId(), events };
}
