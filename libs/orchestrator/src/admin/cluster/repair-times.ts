import { isFromFuture } from '@skep/kernel';
import { KINDS, type Kind, type ObjectOf, type ReadTx, type TimeChange, type WriteTx } from '@skep/store';

import { DEADLINES, EVENT_TIMES } from './stored-times.ts';

/** Events of up to this age can move back too, so that they stay before the corrected ones. */
const RECENT_MS = 3_600_000;

type StoredTime = Omit<TimeChange, 'toMs'>;

interface ObjectTimes {
  readonly kind: Kind;
  readonly object: ObjectOf[Kind];
  readonly times: readonly StoredTime[];
}

/** Whether the state has events that were recorded with a clock that was ahead of this one. */
export function hasFutureTimes(tx: ReadTx, nowMs: number): boolean {
  return findEvents(tx, (atMs) => isFromFuture(atMs, nowMs)).length > 0;
}

/**
 * Moves all events from the future to just before now, and keeps the order of all events. Every delay, window and
 * timeout that they started therefore starts again. Returns the number of changed objects.
 */
export function repairFutureTimes(tx: WriteTx): number {
  return moveIntoPast(
    tx,
    findEvents(tx, (atMs) => atMs > tx.nowMs - RECENT_MS),
  );
}

function moveIntoPast(tx: WriteTx, found: ObjectTimes[]): number {
  const moved = moveBefore(
    found.flatMap(({ times }) => times.map(({ fromMs }) => fromMs)),
    tx.nowMs,
  );
  let count = 0;
  // Oldest first: if a failover interrupts a repair of several entries, the rest moves to later times.
  for (const { kind, object, times } of found.sort((a, b) => a.object.createdAtMs - b.object.createdAtMs)) {
    const events = times
      .map((time) => ({ ...time, toMs: moved.get(time.fromMs) ?? time.fromMs }))
      .filter(({ fromMs, toMs }) => fromMs !== toMs);
    if (events.length > 0) {
      tx.retime(kind, object.id, [...events, ...movedDeadlines(kind, object, events)]);
      count += 1;
    }
  }
  return count;
}

/** Maps each time to the latest one before `limitMs` that keeps distinct times distinct and in order. */
function moveBefore(times: readonly number[], limitMs: number): Map<number, number> {
  const moved = new Map<number, number>();
  let toMs = limitMs;
  for (const atMs of [...new Set(times)].sort((a, b) => b - a)) {
    toMs = Math.min(atMs, toMs - 1);
    moved.set(atMs, toMs);
  }
  return moved;
}

function movedDeadlines(kind: Kind, object: unknown, events: readonly TimeChange[]): TimeChange[] {
  const changes: TimeChange[] = [];
  for (const [deadline, anchor] of Object.entries(DEADLINES[kind] ?? {})) {
    const event = events.find(({ path }) => path.join('.') === anchor);
    if (event !== undefined) {
      visitTimes(object, deadline.split('.'), (fromMs, path) => {
        changes.push({ path, fromMs, toMs: fromMs + event.toMs - event.fromMs });
      });
    }
  }
  return changes;
}

function findEvents(tx: ReadTx, matches: (atMs: number) => boolean): ObjectTimes[] {
  const found: ObjectTimes[] = [];
  const times: StoredTime[] = [];
  const collect = (fromMs: number, path: readonly string[]): void => {
    if (matches(fromMs)) {
      times.push({ path, fromMs });
    }
  };
  for (const kind of KINDS) {
    const paths = (EVENT_TIMES[kind] ?? []).map((path) => path.split('.'));
    for (const object of paths.length === 0 ? [] : tx.list(kind)) {
      paths.forEach((path) => visitTimes(object, path, collect));
      if (times.length > 0) {
        found.push({ kind, object, times: times.splice(0) });
      }
    }
  }
  return found;
}

/** Calls `visit` for each number that `path` matches, with the path whose wildcards are resolved. */
function visitTimes(
  value: unknown,
  path: readonly string[],
  visit: (atMs: number, path: readonly string[]) => void,
  depth: number = 0,
): void {
  const key = path[depth];
  if (key === undefined || typeof value !== 'object' || value === null) {
    if (typeof value === 'number') {
      visit(value, path);
    }
  } else if (key === '*') {
    for (const [name, each] of Object.entries(value)) {
      visitTimes(each, path.with(depth, name), visit, depth + 1);
    }
  } else {
    visitTimes((value as Readonly<Record<string, unknown>>)[key], path, visit, depth + 1);
  }
}
