// The transitions of the record that each copy keeps on its node. The agent and the simulator both use them.
import { SwarmError, defined } from '@skep/kernel';

import { advanceClock, mergeClocks } from './data-versions.ts';
import type { CopyLineage, CopyMark, DataClock } from './volume.ts';

/** The lineage of a new copy, or of one that has none. */
export const newLineage = (dataId: string, writer: string): CopyLineage => ({
  dataId,
  clock: { [writer]: 1 },
  epoch: 0,
});

/** Starts a new generation. It must be on disk before its first write. */
export const advanceLineage = (lineage: CopyLineage, writer: string): CopyLineage => ({
  ...lineage,
  clock: advanceClock(lineage.clock, writer),
});

/**
 * Records a decision of the leader. Repeating it changes nothing.
 * @throws SwarmError `failed_precondition` if the copy has seen a later decision.
 */
export function markLineage(lineage: CopyLineage, mark: CopyMark, writer: string): CopyLineage {
  assertNotSuperseded(lineage, mark);
  const { epoch, stale, supersedes, owner = lineage.owner } = mark;
  if (epoch === lineage.epoch) {
    return defined<CopyLineage>({ ...lineage, owner, stale: lineage.stale ?? stale });
  }
  const clock =
    supersedes === undefined ? lineage.clock : advanceClock(mergeClocks([supersedes, lineage.clock]), writer);
  return defined<CopyLineage>({ dataId: lineage.dataId, clock, epoch, stale, owner });
}

/** The origin of the files that a move, restore or import puts in place. */
export interface CommittedData {
  readonly dataId: string;
  readonly clock?: DataClock | undefined;
  /** Absent: the copy is current. */
  readonly mark?: CopyMark | undefined;
}

/**
 * The lineage after a commit. A current copy supersedes the files that it replaces.
 * @throws SwarmError `failed_precondition` if the copy has seen a later decision.
 */
export function commitLineage(
  replaced: CopyLineage | undefined,
  { dataId, clock = {}, mark = { epoch: replaced?.epoch ?? 0 } }: CommittedData,
  writer: string,
): CopyLineage {
  assertNotSuperseded(replaced, mark);
  const { epoch, stale, owner = replaced?.owner } = mark;
  const merged = mergeClocks([replaced?.dataId === dataId ? replaced.clock : {}, clock]);
  const lineage = defined<CopyLineage>({ dataId, clock: merged, epoch, stale, owner });
  return stale === undefined ? advanceLineage(lineage, writer) : lineage;
}

function assertNotSuperseded(lineage: CopyLineage | undefined, { epoch }: CopyMark): void {
  if (lineage !== undefined && epoch < lineage.epoch) {
    throw new SwarmError('failed_precondition', 'the copy was moved or selected after this request was made');
  }
}
