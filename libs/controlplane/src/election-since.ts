import { SwarmError } from '@skep/kernel';

/** The refusal of what was meant for the leader of an earlier term, though the same manager may lead again. */
export function electionSince(): SwarmError {
  return new SwarmError('not_leader', 'a leader election took place after this request was sent; try again');
}
