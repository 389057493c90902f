import type { JobRun, ScheduleState, Service } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { withTasks } from './run-outcome.ts';

/** The number of runs in the history of a job. */
export const RUN_HISTORY_MAX = 20;

const recordId = (serviceId: string, number: number): string => `${serviceId}.${String(number)}`;

/** Returns `count` run numbers, counting down from `highest`. */
const numbersFrom = (highest: number, count: number): number[] =>
  Array.from({ length: Math.min(count, highest + 1) }, (_, index) => highest - index);

/** Returns the runs of a job, newest first. */
export function runHistoryOf(tx: ReadTx, { id, schedule }: Service): JobRun[] {
  const { runs = [], runCount = 0 } = schedule ?? {};
  const recorded = numbersFrom(runCount, RUN_HISTORY_MAX)
    .filter((number) => runs.every((run) => run.number !== number))
    .flatMap((number) => tx.get('jobRun', recordId(id, number))?.run ?? []);
  const current = runs.map((run) => (run.state === 'running' ? withTasks(run, tx.tasksByService(id)) : run));
  return [...current, ...recorded].sort((a, b) => b.number - a.number);
}

/** Whether a run belongs in the history but has no record yet. */
function needsRecord(
  tx: ReadTx,
  serviceId: string,
  { runCount }: ScheduleState,
  { number }: JobRun,
): boolean {
  return number > runCount - RUN_HISTORY_MAX && tx.get('jobRun', recordId(serviceId, number)) === undefined;
}

/**
 * Drops the ended runs that have a record. A pass can span several log entries, of which any can be rejected. A run
 * therefore leaves the service only after its record was committed. The run of a current failure stays, for its reason.
 */
export function withoutRecordedRuns(tx: ReadTx, serviceId: string, state: ScheduleState): ScheduleState {
  const runs = state.runs.filter(
    (run, index) =>
      index === 0 ||
      run.state === 'running' ||
      run.number === state.failure?.number ||
      needsRecord(tx, serviceId, state, run),
  );
  return { ...state, runs };
}

/** Copies ended runs to the history, and removes the oldest records. The newest run can still gain skipped ticks. */
export function recordRuns(tx: WriteTx, serviceId: string, state: ScheduleState): void {
  const ended = state.runs.filter(
    (run, index) =>
      run.state !== 'running' &&
      (index > 0 || run.state !== 'skipped') &&
      needsRecord(tx, serviceId, state, run),
  );
  for (const run of ended) {
    tx.create('jobRun', { id: recordId(serviceId, run.number), run });
  }
  if (ended.length > 0) {
    removeRecords(tx, serviceId, state.runCount - RUN_HISTORY_MAX);
  }
}

/** Removes the records up to the run `highest`. Returns whether there were any. */
export function removeRecords(tx: WriteTx, serviceId: string, highest: number): boolean {
  const ids = numbersFrom(highest, 3 * RUN_HISTORY_MAX)
    .map((number) => recordId(serviceId, number))
    .filter((id) => tx.get('jobRun', id) !== undefined);
  ids.forEach((id) => tx.remove('jobRun', id));
  return ids.length > 0;
}
