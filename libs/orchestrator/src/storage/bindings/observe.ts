// Merges what a node reports about one copy into its record. Either side can be the one that went back in time.
import { isDeepEqual } from '@skep/kernel';
import {
  compareVersions,
  isDataDirectory,
  isNodeLocal,
  type DataClock,
  type ObservedVolume,
  type Volume,
} from '@skep/model';
import type { WriteTx } from '@skep/store';

import { nodeTitle } from '../../core/tasks/node-name.ts';
import { recordedBackups, type BackedUpVolume } from '../copies/copy-backups.ts';
import { UNIDENTIFIED_DATA, faultOf, hasUsers } from '../copies/copy-problems.ts';
import { epochOf, markCopy } from '../copies/marks.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import { describeProblem, isCopyLost } from '../copies/wait-reasons.ts';
import { ensureCopy, mergeUsers } from './bindings.ts';

interface Observation extends Pick<Volume, 'name' | 'nodeId'> {
  readonly observed: ObservedVolume;
  /** A transfer decides whether this copy is current. */
  readonly isIncoming: boolean;
}

export function observe(tx: WriteTx, index: VolumeIndex, observation: Observation): void {
  const { name, nodeId, observed } = observation;
  const known = inheritRecord(tx, index, ensureCopy(tx, nodeId, name), observed);
  const decision = decisionAfter(known, observation, tx.nowMs);
  const isCurrent = decision.stale === undefined && decision.pendingMark === undefined;
  const changes = {
    ...decision,
    observed,
    nodeName: nodeTitle(tx, nodeId),
    outdatedBy: decision.outdatedBy ?? (isCurrent ? newerState(index, known, observed) : undefined),
    expectedDataId: expectationAfter(index, known, observed),
    ...(isNodeLocal(observed) ? {} : { users: undefined }),
  };
  const isSame = Object.entries(changes).every(([key, value]) =>
    isDeepEqual(known[key as keyof Volume], value),
  );
  const copy = isSame ? known : tx.patch('volume', known.id, changes);
  repeatDecision(tx, index, copy);
  recordFault(tx, known, copy);
}

/** Returns undefined once the report confirms a binding from a restored cluster state. */
function expectationAfter(
  index: VolumeIndex,
  known: Volume,
  { lineage, hasData, copyId }: ObservedVolume,
): string | undefined {
  const { id, name, expectedDataId } = known;
  if (lineage === undefined || lineage.dataId === expectedDataId) {
    return undefined;
  }
  if (expectedDataId !== '') {
    return expectedDataId;
  }
  // This empty copy may have been created after the data was moved to another node.
  if (!hasData && lineage.stale === undefined && copyId !== known.observed?.copyId) {
    return UNIDENTIFIED_DATA;
  }
  // A later move may have put the data of another replica here.
  const hasSiblings = index.copies(name).some((other) => other.id !== id && hasUsers(other));
  return hasSiblings && lineage.epoch > epochOf(known) ? UNIDENTIFIED_DATA : undefined;
}

function recordFault(tx: WriteTx, before: Volume, copy: Volume): void {
  const problem = faultOf(copy);
  if (problem !== undefined && faultOf(before) === undefined && hasUsers(copy)) {
    tx.record({
      type: 'event',
      atMs: tx.nowMs,
      action: 'volume.held',
      severity: 'error',
      target: { kind: 'volume', name: copy.name },
      message: `Tasks are held: ${describeProblem(copy, problem)}`,
      attributes: { node: copy.nodeName, problem },
    });
  }
}

/** A host that has rejoined has a new node ID but the same files. */
function inheritRecord(tx: WriteTx, index: VolumeIndex, copy: Volume, reported: ObservedVolume): Volume {
  // Several nodes see one directory on a shared file system, and each has its own lineage of it.
  const isSameHost = ({ nodeName }: Volume): boolean =>
    !isDataDirectory(copy.name) || nodeName === copy.nodeName || copy.observed === undefined;
  const previous = index
    .copiesById(copy.name, reported.copyId)
    .filter(({ id }) => id !== copy.id)
    .find(
      (other) =>
        isCopyLost(tx, other) && isSameHost(other) && epochOf(other) >= (copy.pendingMark?.epoch ?? 0),
    );
  if (previous === undefined || !tx.remove('volume', previous.id)) {
    return copy;
  }
  const { observed, stale, pendingMark, outdatedBy, expectedDataId } = previous;
  const users = mergeUsers(copy.users, previous.users);
  return tx.patch('volume', copy.id, { users, observed, stale, pendingMark, outdatedBy, expectedDataId });
}

type Decision = Pick<Volume, 'stale' | 'pendingMark' | 'outdatedBy'>;

function decisionAfter(known: Volume, { observed, isIncoming }: Observation, nowMs: number): Decision {
  const { stale, pendingMark, outdatedBy } = known;
  const { epoch = 0, stale: reason } = observed.lineage ?? {};
  if (epoch > epochOf(known) || (!isIncoming && isRecreated(known.observed, observed))) {
    const onDisk = reason && { reason, sinceMs: stale?.sinceMs ?? nowMs };
    return { stale: onDisk, pendingMark: undefined, outdatedBy: undefined };
  }
  const isRecorded = epoch === pendingMark?.epoch || (observed.lineage === undefined && !isIncoming);
  return { stale, pendingMark: isRecorded ? undefined : pendingMark, outdatedBy };
}

/** The copy ID of a directory also changes when its disk is mounted again, so the data must differ too. */
function isRecreated(before: ObservedVolume | undefined, { copyId, lineage }: ObservedVolume): boolean {
  const isSameData = lineage !== undefined && lineage.dataId === before?.lineage?.dataId;
  return before !== undefined && before.copyId !== copyId && !isSameData;
}

/** Returns a state of the data that is newer than the reported copy: its own earlier report, or a backup of a successor. */
function newerState(
  index: VolumeIndex,
  known: Volume,
  { lineage, copyId, missing }: ObservedVolume,
): DataClock | undefined {
  if (lineage === undefined || missing !== undefined) {
    return undefined;
  }
  const earlier = known.observed?.lineage;
  if (earlier !== undefined && compareVersions(lineage, earlier) === 'older') {
    return earlier.clock;
  }
  if (index.copiesById(known.name, copyId).some(({ id }) => id !== known.id)) {
    return undefined;
  }
  // A backup of this very copy can overtake its report.
  const mayBeOwn = ({ node, clock = {} }: BackedUpVolume): boolean =>
    [known.nodeId, known.nodeName].includes(node) &&
    Object.keys(clock).every((writer) => writer in lineage.clock);
  return recordedBackups(index.tx, known.name)
    .filter(({ dataId = '', clock = {} }) => compareVersions(lineage, { dataId, clock }) === 'older')
    .find((saved) => !mayBeOwn(saved))?.clock;
}

/** Sends a decision that the node lacks. */
function repeatDecision(tx: WriteTx, index: VolumeIndex, copy: Volume): void {
  const { name, nodeId, stale, pendingMark, observed } = copy;
  const lineage = observed?.lineage;
  if (
    lineage === undefined ||
    pendingMark !== undefined ||
    (stale === undefined) === (lineage.stale === undefined)
  ) {
    return;
  }
  // The source of a move is marked before the move completes.
  const isHandingOver = index
    .activeTransfers()
    .some(
      ({ phase, fromNodeId, volumes }) =>
        phase === 'switching' && fromNodeId === nodeId && volumes.some((each) => each.name === name),
    );
  if (!isHandingOver) {
    markCopy(tx, copy, { stale: stale?.reason });
  }
}
