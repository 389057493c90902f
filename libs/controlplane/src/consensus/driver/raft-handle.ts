import type { MembershipChange, Member, Role } from '@skep/raft';

import type { ChannelServer } from '../../transport/channel.ts';
import type { ManagerClones } from '../../transport/raft/admission.ts';
import type { TlsMaterial } from '../../transport/tls-options.ts';

/** `slow`: a current or recent write took longer than an election. `full`: there is no space to write. */
export type DiskState = 'ok' | 'slow' | 'full';

/** How a member starts with an empty data directory. Existing state is always resumed. */
export type RaftOrigin =
  | { readonly kind: 'bootstrap' }
  /** Joins through one of these managers (`host:port`) as a learner, which is promoted when it has caught up. */
  | { readonly kind: 'join'; readonly peers: readonly string[] }
  /** Fails, because this member is expected to have state. */
  | { readonly kind: 'restart' }
  /** Resumes its state as the only member, after the others are lost. Idempotent. */
  | { readonly kind: 'forceNewCluster' }
  /** Starts a new group with this application state. */
  | { readonly kind: 'restore'; readonly logIndex: number; readonly data: Uint8Array };

export interface RaftStartOptions {
  /** The directory of the WAL, snapshots and data key. Created with mode 0700. */
  readonly dataDir: string;
  readonly nodeId: string;
  readonly clusterId: string;
  readonly listen: { readonly host: string; readonly port: number };
  /** `host:port` at which other managers reach this one. A change is reported to the group automatically. */
  readonly advertiseAddr: string;
  readonly tls: TlsMaterial;
  readonly origin: RaftOrigin;
  /** The key encryption key (32 bytes) that wraps the data key. Without it, the data key is stored in plaintext. */
  readonly keyEncryptionKey?: Uint8Array;
  /**
   * Who may join: any node with a manager certificate (`any`, the default), or only the nodes passed to {@link
   * RaftHandle.admit}. A manager certificate remains valid after a demotion.
   */
  readonly admission?: 'any' | 'named';
  /** Default: see raft-timing.ts. */
  readonly tickMs?: number;
  /** The number of entries between snapshots. Defaults to 10,000. */
  readonly snapshotIntervalEntries?: number;
  /** The number of entries retained before a snapshot, for slow followers. Defaults to 500. */
  readonly snapshotKeepEntries?: number;
  /** Overrides the script of the Raft thread, for bundled builds. */
  readonly threadUrl?: URL;
}

export interface CommittedEntry {
  readonly logIndex: number;
  readonly term: number;
  /** Empty for Raft's internal entries (a leader's no-op, membership changes), which only advance the index. */
  readonly data: Uint8Array;
}

/**
 * Committed entries in log order, each delivered exactly once. `snapshot` replaces the state and precedes `entries`.
 */
export interface CommittedBatch {
  readonly entries: readonly CommittedEntry[];
  readonly snapshot?: { readonly logIndex: number; readonly data: Uint8Array };
}

export interface RaftMemberStatus extends Member {
  readonly role: 'voter' | 'learner';
  readonly isLeader: boolean;
  /** Only known on the leader. */
  readonly match?: number;
  readonly state?: 'probe' | 'replicate' | 'snapshot';
  /** Active within the last election timeout. Only known on the leader. */
  readonly isReachable?: boolean;
  /** Whether this manager has a connection to the member, if that is known yet. It needs no leader. */
  readonly isConnected?: boolean | undefined;
}

export interface RaftStatus {
  readonly raftId: number;
  readonly nodeId: string;
  readonly term: number;
  readonly role: Role;
  /** Undefined while there is no leader. */
  readonly leader: Member | undefined;
  readonly commit: number;
  /** Last index that the application has acknowledged. */
  readonly applied: number;
  readonly lastIndex: number;
  readonly snapshotIndex: number;
  readonly members: readonly RaftMemberStatus[];
  /** Whether the group is in joint consensus. */
  readonly isChangingMembership: boolean;
  /** True on a leader in contact with a quorum, and on a follower in contact with a leader. */
  readonly hasQuorum: boolean;
  /** Set when this member was removed from the group. */
  readonly isRemoved: boolean;
  /** A manager whose disk is `slow` or `full` transfers leadership if it can. */
  readonly disk: DiskState;
  /** The highest latency of the last 100 WAL writes. Absent before the first write. */
  readonly slowestWriteMs?: number;
}

export interface ProposeOptions {
  /** After this the promise rejects with `deadline_exceeded`; the proposal may still be committed. */
  readonly timeoutMs: number;
  /** Restricts the proposal to this term. In any other term it is rejected with `not_leader`. */
  readonly term?: number | undefined;
}

export type MembershipRequest =
  | { readonly kind: 'remove'; readonly nodeId: string }
  | { readonly kind: 'promote'; readonly nodeId: string }
  | { readonly kind: 'demote'; readonly nodeId: string }
  | { readonly kind: 'updateAddress'; readonly nodeId: string; readonly addr: string }
  | { readonly kind: 'change'; readonly change: MembershipChange };

/** The main thread's interface to the Raft thread. */
export interface RaftHandle {
  /**
   * Starts the thread. Resolves when the port is listening, the stored state is loaded and, for `join`, the group has
   * added this member. Set the callbacks before calling it.
   * @throws SwarmError `data_loss` for corrupt files, `failed_precondition` for invalid options, `unavailable` if no
   * peer accepts a join.
   */
  start(options: RaftStartOptions): Promise<void>;
  /**
   * Resolves when the entry is committed and was delivered to {@link onCommitted} here.
   * @throws SwarmError `not_leader` (details.leaderAddr), `unavailable` (no leader, or the leadership was lost before
   * the outcome was known), `deadline_exceeded`, `resource_exhausted`, `too_large`.
   */
  propose(data: Uint8Array, options: ProposeOptions): Promise<{ readonly logIndex: number }>;
  /** Called in log order. Delivery pauses unless the application acknowledges entries with {@link applied}. */
  onCommitted(callback: (batch: CommittedBatch) => void): void;
  /** Acknowledges that the application has applied all entries up to `logIndex`. */
  applied(logIndex: number): void;
  /**
   * The index that must be applied before a linearizable read. Works on every member.
   * @throws SwarmError `unavailable` without a leader, `deadline_exceeded` after 5 s.
   */
  readIndex(): Promise<number>;
  status(): RaftStatus;
  /** Called when leader, role, quorum or membership change. */
  onStatus(callback: (status: RaftStatus) => void): void;
  /**
   * Changes the membership and waits until it is applied.
   * @throws SwarmError `not_leader`, `failed_precondition` (with the reason), `unavailable`.
   */
  changeMembership(request: MembershipRequest): Promise<void>;
  /**
   * Sets the allowlist for `admission: 'named'`, and the known clones. Before the first call no node may join, and this
   * member neither gives nor counts the votes of peers.
   */
  admit(nodeIds: readonly string[], clones: ManagerClones): void;
  /** Replaces the snapshot settings that the member was started with. */
  setSnapshotPolicy(policy: SnapshotPolicy): void;
  /** Transfers leadership to a member, by default the most up-to-date one, and waits for completion. */
  transferLeadership(nodeId?: string): Promise<void>;
  /**
   * Sets the snapshot callback. It is called between batches with the last index passed to {@link applied}, and must
   * capture the state at that index synchronously. Its result moves to the Raft thread, and is unusable afterwards.
   */
  snapshotNeeded(callback: (logIndex: number) => Promise<Uint8Array>): void;
  /** Called after a fatal error in the thread (disk error, corrupt peer, bug). The process should exit. */
  onFailure(callback: (error: Error) => void): void;
  /** Other connections to the manager port. */
  readonly channels: ChannelServer;
  /**
   * Changes the advertised address (`host:port`). Peers learn it when this member reconnects, and the group commits it
   * once there is a leader.
   */
  setAddress(addr: string): Promise<void>;
  /** Replaces the TLS material for new connections. */
  setTls(tls: TlsMaterial): Promise<void>;
  /** Replaces (or, with undefined, removes) the key that wraps the data key on disk. */
  setKeyEncryptionKey(key: Uint8Array | undefined): Promise<void>;
  /** Stops the thread after the write in progress. */
  stop(): Promise<void>;
}

/** When a member takes a snapshot, and what it retains afterwards. */
export interface SnapshotPolicy {
  /** A snapshot is due as long as the newest one is older than this log index. */
  readonly dueIndex?: number | undefined;
  readonly intervalEntries: number;
  /** Log entries that stay in memory for slow followers. */
  readonly keepEntries: number;
  /** Snapshot files to retain besides the newest. At least one is always retained. */
  readonly keepOldSnapshots?: number | undefined;
}

/** `slower`: another member would be a better leader. `unable`: this member cannot serve as the leader. */
export type Fitness = 'fit' | 'slower' | 'unable';
