import {
  assembleLog,
  encodeFrame,
  encodeRecords,
  splitWrites,
  segmentName,
  type LoadedLog,
  type LogPosition,
  type Sealer,
  type WalRecord,
} from '@skep/controlplane/parts';
import { assert, present, type Prng } from '@skep/kernel';
import type { HardState, Ready, Snapshot, StoredState } from '@skep/raft';

const SECTOR_BYTES = 512;
/** Small, so that many writes are split into parts. */
const PART_BYTES = 200;
/** Upper bound on the bytes that the header and the encryption add to a part. */
const FRAME_OVERHEAD_BYTES = 64;
const EMPTY_HARD_STATE: HardState = { term: 0, vote: 0, commit: 0 };

/** Checks labels like the real implementation, but does not encrypt, so that the bytes are deterministic. */
const SEALER: Sealer = {
  currentKeyId: 1,
  seal: (plain, label, head = Buffer.alloc(0)) =>
    Buffer.concat([head, Buffer.from([label.length]), label, plain]),
  open: (_keyId, sealed, label) => {
    const length = sealed[0] ?? 0;
    assert(
      Buffer.compare(sealed.subarray(1, 1 + length), label) === 0,
      'the frame was encrypted for another position',
    );
    return Buffer.from(sealed.subarray(1 + length));
  },
};

interface SimSegment {
  readonly number: number;
  readonly start: LogPosition;
  /** Preallocated with zeros, like a real segment. */
  bytes: Buffer;
  endOffset: number;
}

interface Frame {
  readonly segment: SimSegment;
  readonly offset: number;
  readonly length: number;
}

/** One step of a write. A crash can occur between any two steps, or within a frame. */
type Step =
  | { readonly kind: 'snapshot'; readonly snapshot: Snapshot }
  | { readonly kind: 'segment'; readonly segment: SimSegment }
  | { readonly kind: 'forget'; readonly logIndex: number }
  | { readonly kind: 'frame'; readonly frame: Buffer; readonly records: readonly WalRecord[] };

/**
 * Byte-level simulation of a member's disk: WAL segments in the real frame format, and the newest snapshot. A start
 * runs the real decoding and repair code. A write is staged and becomes durable on sync. A crash before the sync leaves
 * none of it, all of it, or a torn part.
 */
export class SimDisk {
  readonly #segmentBytes: number;
  #segments: SimSegment[] = [];
  #frames: Frame[] = [];
  #snapshot: Snapshot | undefined;
  #staged: Step[] = [];
  #sequence = 1;
  #position: LogPosition = { logIndex: 0, term: 0 };
  #hardState = EMPTY_HARD_STATE;
  readonly #acceptsDamage: boolean;
  #flipped: { readonly bytes: Buffer; readonly at: number; readonly mask: number } | undefined;
  repairCount = 0;

  constructor(segmentBytes: number, bugs: { readonly acceptsDamage: boolean } = { acceptsDamage: false }) {
    this.#segmentBytes = segmentBytes;
    this.#acceptsDamage = bugs.acceptsDamage;
    this.#stageSegment(1);
    this.sync();
  }

  get snapshot(): Snapshot | undefined {
    return this.#snapshot;
  }

  /** Whether a bit of the durable data is flipped. */
  get isDamaged(): boolean {
    return this.#flipped !== undefined;
  }

  /** Durably appends the state of a bootstrap or a forced recovery. */
  format({ entries, hardState }: Pick<StoredState, 'entries' | 'hardState'>): void {
    this.#stageRecords([{ kind: 'append', position: undefined, entries, hardState }]);
    this.sync();
  }

  /** Stages the write of `batch`. */
  stage(
    batch: readonly Pick<Ready, 'snapshot' | 'entries' | 'hardState'>[],
    lazyHardState: HardState | undefined,
  ): void {
    const records: WalRecord[] = [];
    if (lazyHardState !== undefined) {
      records.push({ kind: 'append', position: undefined, entries: [], hardState: lazyHardState });
    }
    for (const { snapshot, entries, hardState } of batch) {
      if (snapshot !== undefined) {
        this.#staged.push({ kind: 'snapshot', snapshot });
        const { logIndex, term } = snapshot.meta;
        records.push({ kind: 'reset', position: { logIndex, term }, entries, hardState });
      } else if (entries.length > 0 || hardState !== undefined) {
        records.push({ kind: 'append', position: undefined, entries, hardState });
      }
    }
    if (records.length > 0) {
      this.#stageParts(records);
    }
    const snapshot = batch.findLast((ready) => ready.snapshot !== undefined)?.snapshot;
    if (snapshot !== undefined) {
      this.#staged.push({ kind: 'forget', logIndex: snapshot.meta.logIndex });
    }
  }

  /** Makes the staged write durable. */
  sync(): void {
    for (const step of this.#staged) {
      this.#execute(step);
    }
    this.#staged = [];
  }

  /** Simulates a power loss during the staged write. */
  crash(random: Prng): void {
    const done = random.nextInt(this.#staged.length + 1);
    this.#staged.slice(0, done).forEach((step) => this.#execute(step));
    const next = this.#staged[done];
    if (next?.kind === 'frame') {
      this.#tear(next.frame, random);
    }
    this.#staged = [];
  }

  /**
   * Loads the state as at startup, and repairs a torn tail.
   * @throws SwarmError `data_loss` if durable data is corrupt.
   */
  load(): StoredState {
    if (this.#acceptsDamage) {
      this.#cutAtDamage();
    }
    const loaded = assembleLog(
      this.#segments.map(({ number, bytes }) => ({ number, path: segmentName(number), read: () => bytes })),
      SEALER,
    );
    const entries = loaded.image.entriesAfter(this.#snapshot?.meta);
    this.#resumeFrom(loaded);
    const reset = loaded.image.resetTo(this.#snapshot?.meta);
    if (reset !== undefined) {
      this.#stageRecords([reset]);
      this.sync();
    }
    return { hardState: loaded.image.hardState, snapshot: this.#snapshot?.meta, entries };
  }

  /** Planted bug: any corrupt frame is treated as the start of a torn tail. */
  #cutAtDamage(): void {
    const flipped = this.#flipped;
    const frame = this.#frames.findLast(
      ({ segment, offset }) => segment.bytes === flipped?.bytes && offset <= flipped.at,
    );
    if (frame !== undefined) {
      frame.segment.bytes.fill(0, frame.offset);
      this.#segments = this.#segments.slice(0, this.#segments.indexOf(frame.segment) + 1);
    }
  }

  #resumeFrom(loaded: LoadedLog): void {
    const last = this.#last();
    if (loaded.tornBytes > 0) {
      this.repairCount += 1;
      last.bytes.fill(0, loaded.endOffset);
    }
    last.endOffset = loaded.endOffset;
    this.#sequence = loaded.nextSequence;
    const { logIndex, term } = loaded.image.last;
    this.#position = { logIndex, term };
    this.#hardState = loaded.image.hardState;
    this.#frames = this.#frames.filter(
      ({ segment, offset }) => segment !== last || offset < loaded.endOffset,
    );
    if (last.endOffset === 0) {
      this.#stageStart(last.start);
      this.sync();
    }
  }

  /** Atomically saves a local snapshot, then deletes the segments that it covers. */
  saveSnapshot(snapshot: Snapshot): void {
    if (snapshot.meta.logIndex > (this.#snapshot?.meta.logIndex ?? 0)) {
      this.#snapshot = snapshot;
      this.#removeBefore(snapshot.meta.logIndex);
    }
  }

  #removeBefore(logIndex: number): void {
    const firstRetained = this.#segments.findLastIndex(({ start }) => start.logIndex <= logIndex);
    const removed = new Set(this.#segments.splice(0, Math.max(0, firstRetained)));
    this.#frames = this.#frames.filter(({ segment }) => !removed.has(segment));
  }

  /**
   * Flips a bit in any frame but the last, which could pass for a torn write. Returns false if there is no such frame.
   */
  flipBit(random: Prng): boolean {
    if (this.#frames.length < 2 || this.#flipped !== undefined) {
      return false;
    }
    const { segment, offset, length } = random.pick(this.#frames.slice(0, -1));
    const at = offset + random.nextInt(length);
    const mask = 1 << random.nextInt(8);
    segment.bytes[at] = (segment.bytes[at] ?? 0) ^ mask;
    this.#flipped = { bytes: segment.bytes, at, mask };
    return true;
  }

  /** Reverts the bit flip. */
  unflip(): void {
    if (this.#flipped !== undefined) {
      const { bytes, at, mask } = this.#flipped;
      bytes[at] = (bytes[at] ?? 0) ^ mask;
      this.#flipped = undefined;
    }
  }

  #last(): SimSegment {
    return present(this.#segments.at(-1), 'last segment');
  }

  /** Splits the write into parts like the real driver, if all parts fit in the segment. */
  #stageParts(records: readonly WalRecord[]): void {
    const parts = splitWrites(records, PART_BYTES);
    const sizeBytes = parts.reduce((sum, part) => sum + encodeRecords(part).length + FRAME_OVERHEAD_BYTES, 0);
    const fits = this.#last().endOffset + sizeBytes <= this.#segmentBytes;
    for (const part of fits ? parts : [records]) {
      this.#stageRecords(part);
    }
  }

  /** Stages one frame with `records`, in a new segment if the last one is full. */
  #stageRecords(records: readonly WalRecord[]): void {
    const last = this.#last();
    const bytes = encodeRecords(records);
    if (last.endOffset > 0 && last.endOffset + bytes.length > this.#segmentBytes) {
      this.#stageSegment(last.number + 1);
    }
    this.#stageFrame(records, bytes);
  }

  #stageSegment(number: number): void {
    const segment = { number, start: this.#position, bytes: Buffer.alloc(this.#segmentBytes), endOffset: 0 };
    this.#staged.push({ kind: 'segment', segment });
    this.#stageStart(segment.start);
  }

  #stageStart(position: LogPosition): void {
    const records: WalRecord[] = [{ kind: 'start', position, entries: [], hardState: this.#hardState }];
    this.#stageFrame(records, encodeRecords(records));
  }

  #stageFrame(records: readonly WalRecord[], bytes: Uint8Array): void {
    const frame = encodeFrame(SEALER, { file: 'wal', sequence: this.#sequence }, bytes);
    this.#sequence += 1;
    this.#staged.push({ kind: 'frame', frame, records });
  }

  #execute(step: Step): void {
    switch (step.kind) {
      case 'snapshot':
        this.#snapshot = step.snapshot;
        return;
      case 'forget':
        this.#removeBefore(step.logIndex);
        return;
      case 'segment':
        this.#segments.push(step.segment);
        return;
      case 'frame': {
        const segment = this.#ensureCapacity(step.frame.length);
        const offset = segment.endOffset;
        step.frame.copy(segment.bytes, offset);
        segment.endOffset += step.frame.length;
        this.#frames.push({ segment, offset, length: step.frame.length });
        for (const record of step.records) {
          this.#position = record.entries.at(-1) ?? record.position ?? this.#position;
          this.#hardState = record.hardState ?? this.#hardState;
        }
      }
    }
  }

  #ensureCapacity(bytes: number): SimSegment {
    const segment = this.#last();
    if (segment.endOffset + bytes > segment.bytes.length) {
      const larger = Buffer.alloc(segment.endOffset + bytes);
      segment.bytes.copy(larger);
      segment.bytes = larger;
    }
    return segment;
  }

  /** Writes only a prefix of a frame, or a random subset of its sectors. */
  #tear(frame: Buffer, random: Prng): void {
    const segment = this.#ensureCapacity(frame.length);
    const cutAt = random.chance(0.5) ? random.nextInt(frame.length + 1) : frame.length;
    for (let at = 0; at < cutAt;) {
      const end = Math.min(cutAt, at + SECTOR_BYTES - ((segment.endOffset + at) % SECTOR_BYTES));
      if (cutAt < frame.length || random.chance(0.6)) {
        frame.copy(segment.bytes, segment.endOffset + at, at, end);
      }
      at = end;
    }
  }
}
