import type { Subscription } from '@skep/store';

/** Polls a subscription to the store until it has no more entries. */
export function* drain(
  subscription: Subscription | undefined,
  entriesMax?: number,
): Generator<ReturnType<Subscription['poll']>> {
  for (;;) {
    const result = subscription?.poll(entriesMax);
    if (result === undefined || (result.type === 'entries' && result.entries.length === 0)) {
      return;
    }
    yield result;
  }
}
