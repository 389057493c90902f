import type { MessagePort } from 'node:worker_threads';

import type { ErrorRecord } from '@skep/kernel';
import { ByteReader, ByteWriter, type Entry } from '@skep/raft';

import type { ManagerClones } from '../../transport/raft/admission.ts';
import type { TlsMaterial } from '../../transport/tls-options.ts';
import type {
  CommittedEntry,
  MembershipRequest,
  RaftStartOptions,
  RaftStatus,
  SnapshotPolicy,
} from './raft-handle.ts';

/** The `workerData` of the Raft thread. */
export interface ThreadData {
  readonly options: Omit<RaftStartOptions, 'threadUrl'>;
  readonly channelPort: MessagePort;
  readonly logLevel: string;
}

/** A request. Its response is the {@link ThreadEvent} `answer` with the same ID. */
export type ThreadRequest =
  | { readonly op: 'readIndex'; readonly id: number }
  | { readonly op: 'changeMembership'; readonly id: number; readonly request: MembershipRequest }
  | { readonly op: 'transfer'; readonly id: number; readonly nodeId: string | undefined }
  | { readonly op: 'setAddress'; readonly id: number; readonly addr: string }
  | { readonly op: 'setTls'; readonly id: number; readonly tls: TlsMaterial }
  | { readonly op: 'setKeyEncryptionKey'; readonly id: number; readonly key: Uint8Array | undefined }
  | { readonly op: 'stop'; readonly id: number };

export type ThreadCommand =
  | ThreadRequest
  /** Proposals with the ids `firstId`, `firstId + 1` ..., packed by {@link packItems}. */
  | {
      readonly op: 'propose';
      readonly firstId: number;
      readonly packed: Uint8Array;
      readonly term: number | undefined;
    }
  | { readonly op: 'applied'; readonly logIndex: number }
  /** Shows that an idle main thread is not hung. */
  | { readonly op: 'statusReceived' }
  | { readonly op: 'setSnapshotPolicy'; readonly policy: SnapshotPolicy }
  /** Nodes that may join the group, and the hosts that must not act for them. */
  | { readonly op: 'admit'; readonly nodeIds: readonly string[]; readonly clones: ManagerClones }
  | { readonly op: 'snapshot'; readonly logIndex: number; readonly data: Uint8Array | undefined };

export type ThreadEvent =
  | { readonly op: 'started' }
  | { readonly op: 'log'; readonly line: string }
  | { readonly op: 'failed'; readonly error: ErrorRecord }
  | {
      readonly op: 'committed';
      /** Packed by {@link packEntries}. */
      readonly packed: Uint8Array;
      readonly snapshot: { readonly logIndex: number; readonly data: Uint8Array } | undefined;
      /** Pairs of proposal ID and log index for the proposals in this batch. */
      readonly resolved: readonly number[];
    }
  | { readonly op: 'rejected'; readonly ids: readonly number[]; readonly error: ErrorRecord }
  | {
      readonly op: 'answer';
      readonly id: number;
      readonly value: number;
      readonly error: ErrorRecord | undefined;
    }
  | { readonly op: 'status'; readonly status: RaftStatus }
  | { readonly op: 'snapshotNeeded'; readonly logIndex: number };

/** Packs byte strings into one buffer, so that a message between threads needs one transfer. */
export function packItems(items: readonly Uint8Array[]): Uint8Array {
  const writer = new ByteWriter(items.reduce((sum, item) => sum + item.length + 8, 8));
  writer.list(items, (item) => {
    writer.bytes(item);
  });
  return writer.written;
}

export function unpackItems(packed: Uint8Array): readonly Uint8Array[] {
  const reader = new ByteReader(packed);
  return reader.list(() => reader.bytes());
}

const EMPTY = new Uint8Array(0);

/** The application sees only the index of a membership change. */
export function packEntries(entries: readonly Entry[]): Uint8Array {
  const writer = new ByteWriter(entries.reduce((sum, entry) => sum + entry.data.length + 24, 8));
  writer.list(entries, (entry) => {
    writer.uint(entry.logIndex);
    writer.uint(entry.term);
    writer.bytes(entry.kind === 'normal' ? entry.data : EMPTY);
  });
  return writer.written;
}

export function unpackEntries(packed: Uint8Array): readonly CommittedEntry[] {
  const reader = new ByteReader(packed);
  return reader.list(() => ({ logIndex: reader.uint(), term: reader.uint(), data: reader.bytes() }));
}
