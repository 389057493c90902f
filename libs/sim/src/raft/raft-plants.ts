import type { Message, RaftNode, Ready } from '@skep/raft';

import type { RaftPlant } from '../core/plants.ts';

/** Alters an incoming message so that the node exhibits the planted bug. */
export function plantedInput(plant: RaftPlant | undefined, node: RaftNode, message: Message): Message {
  if (plant === 'ignoreLogOnVote' && message.type === 'vote') {
    // Every candidate appears to have the most up-to-date log.
    return { ...message, lastLogIndex: Number.MAX_SAFE_INTEGER, lastLogTerm: message.term };
  }
  if (plant === 'skipLogMatchCheck' && message.type === 'append') {
    const ownTerm = node.termAt(message.prevLogIndex);
    return ownTerm === undefined ? message : { ...message, prevLogTerm: ownTerm };
  }
  return message;
}

/** Alters the state to be persisted so that the node exhibits the planted bug. */
export function plantedReady(plant: RaftPlant | undefined, ready: Ready): Ready {
  const { hardState } = ready;
  return plant === 'forgetVote' && hardState !== undefined
    ? { ...ready, hardState: { ...hardState, vote: 0 } }
    : ready;
}
