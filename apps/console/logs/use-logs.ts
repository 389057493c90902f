'use client';

import { startTransition, useCallback, useEffect, useRef, useState } from 'react';

import type { LogsSelect, LogsTask } from '@skep/contract';

import { socketUrl } from '../api/http.ts';
import type { Histogram } from './histogram.ts';
import { NO_FILTER, usesRegex, type LogFilter } from './matcher.ts';
import type { FromWorker, LogRange, StreamError, SourceStatus, ToWorker } from './messages.ts';
import type { LogLine } from './ring.ts';
import type { Counts, Cutoff } from './view.ts';

/** If a pass with a regular expression takes longer, the worker restarts and matches the pattern literally. */
const SLOW_PATTERN_MS = 1_500;

export interface LogsState {
  readonly total: number;
  readonly shown: number;
  readonly counts: Counts;
  readonly cutoff: Cutoff | undefined;
  readonly histogram: Histogram | undefined;
  readonly boundary: number;
  readonly from: number;
  readonly lines: readonly LogLine[];
  readonly tasks: readonly LogsTask[];
  readonly notes: readonly SourceStatus[];
  readonly socket: 'connecting' | 'open' | 'lost' | 'ended';
  readonly refused: StreamError | undefined;
  readonly patternError: string | undefined;
  readonly isPatternSlow: boolean;
}

const INITIAL_STATE: LogsState = {
  total: 0,
  shown: 0,
  counts: { E: 0, W: 0, I: 0, D: 0 },
  cutoff: undefined,
  histogram: undefined,
  boundary: 0,
  from: 0,
  lines: [],
  tasks: [],
  notes: [],
  socket: 'connecting',
  refused: undefined,
  patternError: undefined,
  isPatternSlow: false,
};

export interface LogsHandle extends LogsState {
  readonly setFilter: (filter: LogFilter) => void;
  readonly setWindow: (from: number, to: number) => void;
  readonly toText: (names: readonly string[]) => Promise<string>;
}

function addTasks(existing: readonly LogsTask[], added: readonly LogsTask[]): readonly LogsTask[] {
  const tasks = [...existing];
  for (const task of added) {
    tasks[task[0]] = task;
  }
  return tasks;
}

function reduce(state: LogsState, message: FromWorker): LogsState {
  switch (message.t) {
    case 'view': {
      const { total, shown, counts, cutoff, boundary, from, lines } = message;
      return { ...state, total, shown, counts, cutoff, boundary, from, lines };
    }
    case 'histogram':
      return { ...state, histogram: message.histogram };
    case 'tasks':
      return { ...state, tasks: addTasks(state.tasks, message.tasks) };
    case 'socket':
      return { ...state, socket: message.state };
    case 'troubles':
      return { ...state, refused: message.refused, notes: message.notes };
    case 'filtered':
      return { ...state, patternError: message.error };
    case 'text':
      return state;
  }
}

type Update = (change: (old: LogsState) => LogsState, isUrgent: boolean) => void;

/**
 * Most updates are transitions: urgent ones would keep interrupting a navigation, and a slow device could never leave the
 * page. Changes in the cluster can postpone a transition for 5 seconds, so the first lines are always urgent.
 */
function useLogsState(): readonly [LogsState, Update] {
  const [state, setState] = useState(INITIAL_STATE);
  /** Includes pending transitions, so that an urgent update does not show lines without their tasks. */
  const latest = useRef(INITIAL_STATE);
  const update = useCallback<Update>((change, isUrgent) => {
    const old = latest.current;
    const next = change(old);
    latest.current = next;
    if (isUrgent || (old.lines.length === 0 && next.lines.length > 0)) {
      setState(next);
    } else {
      startTransition(() => {
        setState(next);
      });
    }
  }, []);
  return [state, update];
}

/**
 * Streams the logs of `select`. A web worker holds the lines, and this hook returns counters and the visible rows. The
 * selection may change over time. To show unrelated logs, remount the component with a new key.
 */
export function useLogs(
  select: LogsSelect,
  range: LogRange,
  path = '/logs/stream',
  project?: string,
): LogsHandle {
  const [state, update] = useLogsState();
  const worker = useRef<Worker>(undefined);
  const watchdog = useRef<ReturnType<typeof setTimeout>>(undefined);
  const pending = useRef<(text: string) => void>(undefined);
  const filter = useRef(NO_FILTER);
  const filterId = useRef(0);
  const visible = useRef<ToWorker>({ t: 'window', from: 0, to: 60 });
  const restart = useRef<() => void>(() => undefined);
  /** Whether the worker has sent a message. Its start-up time must not count against the pattern. */
  const isUp = useRef(false);
  /** Whether the worker has received a regular expression, which can also block the filters after it. */
  const mayBlock = useRef(false);
  const key = JSON.stringify(range);
  const names = JSON.stringify(select);
  /** The current selection, for a worker restart. */
  const selection = useRef(names);
  const resetWatchdog = useCallback(() => {
    clearTimeout(watchdog.current);
    if (mayBlock.current) {
      watchdog.current = setTimeout(() => {
        restart.current();
      }, SLOW_PATTERN_MS);
    }
  }, []);

  useEffect(() => {
    if (selection.current !== names) {
      selection.current = names;
      worker.current?.postMessage({
        t: 'select',
        select: JSON.parse(names) as LogsSelect,
      } satisfies ToWorker);
    }
  }, [names]);

  useEffect(() => {
    const start = () => {
      const created = new Worker(new URL('./logs.worker.ts', import.meta.url), { type: 'module' });
      worker.current = created;
      isUp.current = false;
      mayBlock.current = usesRegex(filter.current);
      let hasNewFilter = false;
      created.onmessage = (event: MessageEvent<FromWorker>) => {
        const message = event.data;
        if (!isUp.current) {
          isUp.current = true;
          resetWatchdog();
        }
        if (message.t === 'text') {
          pending.current?.(message.text);
        }
        if (message.t === 'filtered' && message.id === filterId.current) {
          clearTimeout(watchdog.current);
          hasNewFilter = true;
        }
        // The user is waiting for the result of a filter.
        update((old) => reduce(old, message), hasNewFilter && message.t === 'view');
        hasNewFilter &&= message.t !== 'view';
      };
      const open: ToWorker = {
        t: 'open',
        url: socketUrl(path, project),
        select: JSON.parse(selection.current) as LogsSelect,
        range: JSON.parse(key) as LogRange,
      };
      created.postMessage(open);
      created.postMessage(visible.current);
      created.postMessage({
        t: 'filter',
        id: (filterId.current += 1),
        filter: filter.current,
      } satisfies ToWorker);
    };
    restart.current = () => {
      worker.current?.terminate();
      filter.current = { ...filter.current, isRegex: false };
      update((old) => ({ ...INITIAL_STATE, tasks: old.tasks, isPatternSlow: true }), true);
      start();
    };
    start();
    return () => {
      clearTimeout(watchdog.current);
      worker.current?.postMessage({ t: 'close' } satisfies ToWorker);
      worker.current?.terminate();
      worker.current = undefined;
      update(() => INITIAL_STATE, false);
    };
  }, [key, path, project, resetWatchdog, update]);

  const setFilter = useCallback(
    (next: LogFilter) => {
      filter.current = next;
      mayBlock.current ||= usesRegex(next);
      filterId.current += 1;
      update((old) => ({ ...old, isPatternSlow: false }), true);
      worker.current?.postMessage({ t: 'filter', id: filterId.current, filter: next } satisfies ToWorker);
      if (isUp.current) {
        resetWatchdog();
      }
    },
    [resetWatchdog, update],
  );
  const setWindow = useCallback((from: number, to: number) => {
    visible.current = { t: 'window', from, to };
    worker.current?.postMessage(visible.current);
  }, []);
  const toText = useCallback(
    (names: readonly string[]) =>
      new Promise<string>((resolve) => {
        pending.current = resolve;
        worker.current?.postMessage({ t: 'export', names } satisfies ToWorker);
      }),
    [],
  );
  return { ...state, setFilter, setWindow, toText };
}
