'use client';

import { startTransition, useCallback, useEffect, useEffectEvent, useRef, useState } from 'react';

import type { LogsSelect } from '@skep/contract';

import { socketUrl } from '../api/http.ts';
import { useConnection } from '../live/live.tsx';
import { isLost } from '../live/stream-client.ts';
import { INITIAL_STATE, type FromWorker, type LogQuery, type LogsState, type ToWorker } from './messages.ts';

export interface LogsHandle extends LogsState {
  readonly loadOlder: () => void;
  /** Repeats the search. */
  readonly reload: () => void;
  readonly setWindow: (from: number, to: number) => void;
  readonly toText: (names: readonly string[]) => Promise<string>;
}

/**
 * Most updates are transitions: urgent ones would keep interrupting a navigation, and a slow device could never leave the
 * page. Changes in the cluster can postpone a transition for 5 seconds, so the result of a search is always urgent.
 */
function useLogsState(): readonly [LogsState, (part: Partial<LogsState>) => void] {
  const [state, setState] = useState(INITIAL_STATE);
  /** Includes pending transitions, so that an urgent update does not show lines without their tasks. */
  const latest = useRef(INITIAL_STATE);
  const update = useCallback((part: Partial<LogsState>) => {
    const old = latest.current;
    const next = { ...old, ...part };
    latest.current = next;
    if (old.search !== next.search || (old.lines.length === 0) !== (next.lines.length === 0)) {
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
 * Searches and follows the logs of `select`. A web worker holds the lines, and this hook returns the state and the
 * visible rows. The selection may change over time. To show unrelated logs, remount the component with a new key.
 */
export function useLogs(
  select: LogsSelect,
  query: LogQuery,
  path = '/logs/stream',
  project?: string,
): LogsHandle {
  const [state, update] = useLogsState();
  const worker = useRef<Worker>(undefined);
  const pending = useRef<(text: string) => void>(undefined);
  const send = useCallback((message: ToWorker) => worker.current?.postMessage(message), []);
  useEffect(() => {
    const created = new Worker(new URL('./logs.worker.ts', import.meta.url), { type: 'module' });
    worker.current = created;
    created.onmessage = ({ data }: MessageEvent<FromWorker>) =>
      data.t === 'text' ? pending.current?.(data.text) : update(data.state);
    return () => created.terminate();
  }, [update]);

  // Serialized, so that the effects run only if something really changes.
  const [names, key] = [JSON.stringify(select), JSON.stringify(query)];
  const open = useEffectEvent((url: string, text: string) =>
    send({ t: 'open', url, select, query: JSON.parse(text) as LogQuery }),
  );
  useEffect(() => send({ t: 'select', select: JSON.parse(names) as LogsSelect }), [names, send]);
  useEffect(() => open(socketUrl(path, project), key), [key, path, project]);

  // Only the cluster's stream has a heartbeat. When it has reached another manager, the logs follow.
  const isManagerLost = isLost(useConnection());
  useEffect(() => (isManagerLost ? () => send({ t: 'reconnect' }) : undefined), [isManagerLost, send]);

  return {
    ...state,
    loadOlder: () => send({ t: 'older' }),
    reload: useCallback(() => send({ t: 'reload' }), [send]),
    setWindow: useCallback((from: number, to: number) => send({ t: 'window', from, to }), [send]),
    toText: (labels) =>
      new Promise<string>((resolve) => {
        pending.current = resolve;
        send({ t: 'export', names: labels });
      }),
  };
}
