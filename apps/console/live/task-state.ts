import { useCallback } from 'react';

import { taskStateAt, type ViewState } from '@skep/reasons';

import { useNow } from './clock.ts';
import type { NodeRow, TaskRow } from './rows.ts';

/** Crash loops end by the clock alone, and a while late is early enough: each turn draws all tasks on the page again. */
const LOOPS_MS = 15_000;

export function useLoopsNow(): number {
  return useNow(LOOPS_MS);
}

/** The state of a task as all pages show it. */
export function useTaskState(): (task: TaskRow, node: NodeRow | undefined) => ViewState {
  const nowMs = useLoopsNow();
  return useCallback((task, node) => taskStateAt(task, node, nowMs), [nowMs]);
}
