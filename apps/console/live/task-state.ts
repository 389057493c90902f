import { useCallback } from 'react';

import { taskStateAt, type ViewState } from '@skep/reasons';

import { useNow } from './clock.ts';
import type { NodeRow, TaskRow } from './rows.ts';

/** Crash loops expire with time. The interval is long because each tick rerenders all tasks on the page. */
const LOOPS_MS = 15_000;

export function useLoopsNow(): number {
  return useNow(LOOPS_MS);
}

/** Returns a function that computes a task's display state. */
export function useTaskState(): (task: TaskRow, node: NodeRow | undefined) => ViewState {
  const nowMs = useLoopsNow();
  return useCallback((task, node) => taskStateAt(task, node, nowMs), [nowMs]);
}
