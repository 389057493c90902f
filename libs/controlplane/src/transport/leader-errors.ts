import { SwarmError } from '@skep/kernel';

/** Returns the error for a leader-only request on a follower, with the leader's address if it is known. */
export function notLeader(leaderAddr: string | undefined): SwarmError {
  return new SwarmError('not_leader', 'this manager is not the leader', {
    details: leaderAddr === undefined ? {} : { leaderAddr },
  });
}

/** Returns the error for a request that was sent in an earlier term, even if the same manager was reelected. */
export function staleTermError(): SwarmError {
  return new SwarmError('not_leader', 'a leader election took place after this request was sent; try again');
}
