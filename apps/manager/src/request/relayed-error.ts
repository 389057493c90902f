import type { ForwardedResponse } from '@skep/controlplane';

/** An error response of the leader, which is relayed to the client unchanged. */
export class RelayedError extends Error {
  constructor(readonly response: ForwardedResponse) {
    super('the leader rejected the request');
  }
}
