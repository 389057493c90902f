// Copies plain volumes into their set.
import {
  compareTaskStates,
  isUpdating,
  type Service,
  type VolumeSet,
  type VolumeSetProblem,
  type VolumeTransfer,
} from '@skep/model';
import type { WriteTx } from '@skep/store';

import { isAlive } from '../../core/tasks/slot.ts';
import { liveTasksOn } from '../copies/holds.ts';
import { transferBlockerOf } from '../copies/transfer-plan.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import { isWanted } from './set-members.ts';
import { lastTransfer, startSetTransfer } from './set-transfers.ts';
import { copiesOfSet, isMember, isPrimaryReachable, servicesOfSet } from './sets.ts';

/** Each attempt can restart the tasks. An update of one of their services retries at once. */
const CONVERSION_RETRY_MS = 3_600_000;
const REPORT_WAIT_MS = 30_000;

/** Starts the conversion of the volumes that are not in the set yet. Returns what prevents it. */
export function convert(
  tx: WriteTx,
  index: VolumeIndex,
  set: VolumeSet,
  newId: () => string,
): VolumeSetProblem | undefined {
  const copies = copiesOfSet(tx, set);
  const plain = copies.filter((copy) => !isMember(set, copy));
  const [first] = plain;
  const isReported = copies.every(({ observed, pendingMark }) => observed !== undefined && !pendingMark);
  if (first === undefined || !isReported || !isWanted(set) || !isPrimaryReachable(tx, set)) {
    return undefined;
  }
  const services = servicesOfSet(index, set);
  const blocker = plain.map((copy) => transferBlockerOf(index, copy)).find((text) => text !== undefined);
  const attempt = recentAttempt(tx, set, services);
  if (attempt?.phase === 'completed') {
    return undefined;
  }
  const detail = blocker ?? (attempt && (attempt.error ?? 'the conversion was cancelled'));
  if (detail !== undefined) {
    return { code: 'notConverted', detail };
  }
  // A database that is stopped during its first start can be left half initialized.
  const isStarting = liveTasksOn(tx, first.nodeId, set.volumes).some(
    ({ status }) => compareTaskStates(status.state, 'running') < 0,
  );
  if (!isStarting && !services.some((service) => isBusy(tx, service))) {
    const names = plain.map(({ name }) => name);
    startSetTransfer(tx, set, {
      id: newId(),
      kind: 'convert',
      isAutomatic: true,
      toNodeId: first.nodeId,
      names,
    });
  }
  return undefined;
}

/** Returns the last conversion, while it is too early for another. */
function recentAttempt(
  tx: WriteTx,
  set: VolumeSet,
  services: readonly Service[],
): VolumeTransfer | undefined {
  const last = lastTransfer(tx, set, 'convert');
  const { endedAtMs = 0 } = last ?? {};
  const isChanged = services.some(({ updateStatus }) => (updateStatus?.startedAtMs ?? 0) > endedAtMs);
  const ageMs = Math.abs(tx.nowMs - endedAtMs);
  // After a success, the report of the node may be on its way.
  const isRecent =
    last?.phase === 'completed' ? ageMs < REPORT_WAIT_MS : !isChanged && ageMs < CONVERSION_RETRY_MS;
  return isRecent ? last : undefined;
}

/** A conversion interrupts neither an update nor a job. */
function isBusy(tx: WriteTx, service: Service): boolean {
  const isJob = service.spec.mode.type === 'replicated-job';
  return isUpdating(service) || (isJob && tx.tasksByService(service.id).some(isAlive));
}
