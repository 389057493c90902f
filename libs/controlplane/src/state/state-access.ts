import type { ReadTx, WriteTx } from '@skep/store';

import type { UpdateContext, UpdateResult } from '../api/control-plane-api.ts';

export interface ReadsState {
  /** Reads this manager's applied state. `fn` is synchronous and must not retain `tx`. */
  view<T>(fn: (tx: ReadTx) => T): T;
}

export interface ChangesState extends ReadsState {
  /**
   * Runs `fn` on the leader's latest state, commits its writes in one Raft entry, and resolves when they are applied
   * locally. `fn` runs immediately, and again after a conflict, so it must have no side effects outside `tx`. If it
   * throws, nothing is written. If leadership is lost and the outcome is unknown, the error is `unavailable`.
   * @throws SwarmError `not_leader` (details.leaderAddr, details.leaderApiUrl), `unavailable` without a quorum.
   */
  update<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>>;
}

/** State access for the leader's duties. */
export interface ChangesStateInBatches extends ChangesState {
  /** Like `update`, but uses as many entries as needed and drops those that conflict. */
  updateInBatches<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>>;
}
