import { randomBytes } from 'node:crypto';

import { SwarmError } from '@skep/kernel';
import {
  bootstrapState,
  initialMembership,
  type HardState,
  type Member,
  type Snapshot,
  type StoredState,
} from '@skep/raft';
import type { Logger } from 'pino';

import type { RaftStartOptions } from '../raft-handle.ts';
import { readMemberFile, writeMemberFile, type MemberFile } from '../storage/member-file.ts';
import type { RaftStorage } from '../storage/raft-storage.ts';
import { joinGroup } from './join-group.ts';
import { soleSurvivorEntries } from './sole-survivor.ts';

/** The identity and initial state of a member. */
export interface MemberStart {
  readonly self: Member;
  /** The initial peers, used until the log provides the membership. */
  readonly peers: readonly Member[];
  readonly stored: StoredState;
  /** The snapshot that this start restored from a backup. */
  readonly restored?: Snapshot;
}

/**
 * Starts a member from its stored state, or bootstraps, joins, forces or restores a group, depending on `origin`.
 * @throws SwarmError `failed_precondition` if the data directory belongs to another node or is unexpectedly empty.
 */
export async function startMember(
  options: RaftStartOptions,
  storage: RaftStorage,
  logger: Logger,
): Promise<MemberStart> {
  const { dataDir, nodeId, clusterId, advertiseAddr, origin } = options;
  const file = readMemberFile(dataDir);
  const isEmpty = storage.stored.entries.length === 0 && storage.newest === undefined;
  assertDataDir(options, file, isEmpty);
  if (origin.kind === 'restore' && (isEmpty || isRestoring(storage))) {
    return restoreMember(options, storage, origin);
  }
  if (file !== undefined && !(isEmpty && file.peers.length === 0)) {
    const self = { raftId: file.raftId, nodeId, addr: advertiseAddr };
    if (origin.kind === 'forceNewCluster') {
      return forceNewGroup(options, storage, self);
    }
    return { self, peers: file.peers, stored: storage.stored };
  }
  if (origin.kind === 'join' && file === undefined) {
    const response = await joinGroup({
      peers: origin.peers,
      advertiseAddr,
      clusterId,
      tls: options.tls,
      logger,
    });
    const peers = response.members.filter((member) => member.raftId !== response.raftId);
    writeMemberFile(dataDir, { version: 1, raftId: response.raftId, nodeId, clusterId, peers });
    return { self: { raftId: response.raftId, nodeId, addr: advertiseAddr }, peers, stored: storage.stored };
  }
  const raftId = file?.raftId ?? newRaftId();
  const self = { raftId, nodeId, addr: advertiseAddr };
  writeMemberFile(dataDir, { version: 1, raftId, nodeId, clusterId, peers: [] });
  const stored = bootstrapState([self]);
  const { entries, hardState } = stored;
  await storage.wal.write([{ kind: 'append', position: undefined, entries, hardState }]);
  return { self, peers: [], stored };
}

/** @throws SwarmError if the data directory belongs to another node, is incomplete, or is unexpectedly empty. */
function assertDataDir(
  { dataDir, nodeId, clusterId, origin }: RaftStartOptions,
  file: MemberFile | undefined,
  isEmpty: boolean,
): void {
  if (file !== undefined && (file.nodeId !== nodeId || file.clusterId !== clusterId)) {
    throw new SwarmError(
      'failed_precondition',
      `${dataDir} belongs to node ${file.nodeId} of cluster ${file.clusterId}, not to ${nodeId} of ${clusterId}`,
    );
  }
  if (file === undefined && !isEmpty) {
    throw new SwarmError(
      'data_loss',
      `${dataDir} contains a Raft log but no member.json; restore the directory from a backup`,
    );
  }
  if (file === undefined && (origin.kind === 'restart' || origin.kind === 'forceNewCluster')) {
    throw new SwarmError('failed_precondition', `${dataDir} contains no manager state`);
  }
}

/** Appends entries that make this member the only one in its group, before Raft starts. */
async function forceNewGroup(
  { dataDir, nodeId, clusterId }: RaftStartOptions,
  storage: RaftStorage,
  self: Member,
): Promise<MemberStart> {
  const { stored } = storage;
  const entries = soleSurvivorEntries(stored, self);
  const last = entries.at(-1);
  const start = { self, peers: [] };
  const epochMs = nextClusterEpoch(dataDir);
  writeMemberFile(dataDir, {
    version: 1,
    raftId: self.raftId,
    nodeId,
    clusterId,
    peers: [],
    begunMs: epochMs,
  });
  if (last === undefined) {
    return { ...start, stored };
  }
  const hardState: HardState = { term: last.term, vote: 0, commit: last.logIndex };
  await storage.wal.write([{ kind: 'append', position: undefined, entries, hardState }]);
  return { ...start, stored: { ...stored, hardState, entries: [...stored.entries, ...entries] } };
}

/** Returns the next cluster epoch: the current time, or the previous epoch plus one if the clock is behind. */
function nextClusterEpoch(dataDir: string): number {
  return Math.max(Date.now(), (readMemberFile(dataDir)?.begunMs ?? 0) + 1);
}

const RESTORED_TERM = 1;

/** Whether an earlier restore was interrupted after it saved the snapshot and before it reset the log. */
function isRestoring({ stored, newest }: RaftStorage): boolean {
  return newest?.meta.term === RESTORED_TERM && stored.entries.length === 0 && stored.hardState.term === 0;
}

/** Starts a single-member group with the state of a backup as its first snapshot. */
async function restoreMember(
  { dataDir, nodeId, clusterId, advertiseAddr }: RaftStartOptions,
  storage: RaftStorage,
  { logIndex, data }: Extract<RaftStartOptions['origin'], { kind: 'restore' }>,
): Promise<MemberStart> {
  const raftId = readMemberFile(dataDir)?.raftId ?? newRaftId();
  const self = { raftId, nodeId, addr: advertiseAddr };
  writeMemberFile(dataDir, {
    version: 1,
    raftId,
    nodeId,
    clusterId,
    peers: [],
    begunMs: nextClusterEpoch(dataDir),
  });
  const meta = { logIndex, term: RESTORED_TERM, membership: initialMembership([self]) };
  await storage.snapshots.save({ meta, data });
  const hardState: HardState = { term: RESTORED_TERM, vote: 0, commit: logIndex };
  const position = { logIndex, term: RESTORED_TERM };
  await storage.wal.write([{ kind: 'reset', position, entries: [], hardState }]);
  return { self, peers: [], stored: { hardState, snapshot: meta, entries: [] }, restored: { meta, data } };
}

/** Returns a unique Raft ID: 48 random bits. */
export function newRaftId(): number {
  return randomBytes(6).readUIntBE(0, 6) + 1;
}
