import type { ForwardedResponse } from '@skep/controlplane';

/** An answer of the leader that refuses: it goes to the client as it is. */
export class RelayedRefusal extends Error {
  constructor(readonly answer: ForwardedResponse) {
    super('the leader rejected the request');
  }
}
