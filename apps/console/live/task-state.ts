import { useCallback } from 'react';

import { taskStateAt, type ViewState } from '@skep/reasons';

import { useNow } from './clock.ts';
import type { NodeRow, TaskRow } from './rows.ts';

/** Crash loops expire with time. The interval is long because each tick rerenders all tasks on the page. */
const CRASH_LOOP_INTERVAL_MS = 15_000;

export function useCrashLoopClock(): number {
  return useNow(CRASH_LOOP_INTERVAL_MS);
}

export function useTaskState(): (task: TaskRow, node: NodeRow | undefined) => ViewState {
  const nowMs = useCrashLoopClock();
  return useCallback((task, node) => taskStateAt(task, node, nowMs), [nowMs]);
}
