import { SwarmError } from '@skep/kernel';

import type { ProgressLimits } from './progress.ts';

/** Source of randomness for election timeouts, such as the kernel's `Prng`. */
export interface RandomSource {
  /** An integer in [0, bound). */
  nextInt(bound: number): number;
}

/**
 * How linearizable reads are confirmed. `readIndex` contacts a quorum for each batch of reads (thesis, section 6.4).
 * `lease` relies on a leader lease, which is safe only with bounded clock drift (see lease.ts). All members must use
 * the same mode.
 */
export type ReadMode = 'readIndex' | 'lease';

/** The parameters of a Raft node. Sizes are in bytes and durations in ticks. */
export interface RaftConfig extends ProgressLimits {
  readonly raftId: number;
  readonly random: RandomSource;
  /** The election timeout is randomized in [electionTicks, 2 * electionTicks). */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Enables Pre-Vote, which keeps a rejoining node from disrupting the cluster (thesis, section 9.6). */
  readonly usePreVote: boolean;
  /** Makes a leader step down if no quorum responds within an election timeout (thesis, section 6.2). */
  readonly useCheckQuorum: boolean;
  readonly readMode: ReadMode;
  /** Makes a follower forward proposals to the leader instead of rejecting them. */
  readonly forwardProposals: boolean;
  /**
   * Piggybacks commit index updates on the next append or heartbeat, unless the host calls `RaftNode.broadcastCommit`.
   * This saves a round of messages per commit.
   */
  readonly piggybackCommit: boolean;
  /** Maximum size of one append message. */
  readonly messageBytesMax: number;
  /** Maximum size of the committed entries in one `Ready`. */
  readonly committedBytesMax: number;
  /** Maximum size of the uncommitted entries. Further proposals are rejected. */
  readonly uncommittedBytesMax: number;
  readonly pendingReadsMax: number;
}

/** With a tick of 100 ms, these defaults give an election timeout of 1 to 2 s. */
export const RAFT_CONFIG_DEFAULTS: Omit<RaftConfig, 'raftId' | 'random'> = {
  electionTicks: 10,
  heartbeatTicks: 1,
  usePreVote: true,
  useCheckQuorum: true,
  readMode: 'readIndex',
  forwardProposals: false,
  piggybackCommit: false,
  messageBytesMax: 1024 * 1024,
  committedBytesMax: 4 * 1024 * 1024,
  uncommittedBytesMax: 64 * 1024 * 1024,
  inflightMessagesMax: 256,
  inflightBytesMax: 16 * 1024 * 1024,
  pendingReadsMax: 4096,
};

/**
 * Validates a configuration.
 * @throws SwarmError `invalid_argument` that names the field.
 */
export function validateConfig(config: RaftConfig): void {
  const positive: readonly (keyof RaftConfig)[] = [
    'raftId',
    'electionTicks',
    'heartbeatTicks',
    'messageBytesMax',
    'committedBytesMax',
    'uncommittedBytesMax',
    'inflightMessagesMax',
    'inflightBytesMax',
    'pendingReadsMax',
  ];
  for (const field of positive) {
    const value = config[field];
    if (!Number.isSafeInteger(value) || Number(value) <= 0) {
      throw new SwarmError('invalid_argument', `raft config: ${field} must be a positive integer`);
    }
  }
  if (config.electionTicks <= config.heartbeatTicks) {
    throw new SwarmError(
      'invalid_argument',
      'raft config: electionTicks must be greater than heartbeatTicks, or every follower campaigns',
    );
  }
  if (config.readMode === 'lease' && !config.useCheckQuorum) {
    throw new SwarmError('invalid_argument', 'raft config: readMode lease requires useCheckQuorum');
  }
}
