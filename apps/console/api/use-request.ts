'use client';

import { useCallback, useEffect, useEffectEvent, useRef, useState } from 'react';

/** The state of a query. `data` keeps the previous response while a new one is loading. */
export interface QueryResult<T> {
  readonly data: T | undefined;
  readonly error: unknown;
  readonly isLoading: boolean;
  readonly reload: () => void;
}

/** Returns the data for the current key. Returns `undefined` while loading or after an error, when `data` is stale. */
export function currentData<T>({ data, error, isLoading }: Omit<QueryResult<T>, 'reload'>): T | undefined {
  return isLoading || error !== undefined ? undefined : data;
}

/**
 * Fetches when `key` changes and on `reload`. Use it for data that the stream does not carry, such as history and
 * tokens. Late responses for a previous key are discarded.
 */
export function useQuery<T>(
  key: string | undefined,
  fetcher: (signal: AbortSignal) => Promise<T>,
): QueryResult<T> {
  const [state, setState] = useState<{
    readonly key: string | undefined;
    readonly data?: T;
    readonly error?: unknown;
  }>({
    key: undefined,
  });
  const [reloadCount, setReloadCount] = useState(0);
  const fetchData = useEffectEvent(fetcher);
  useEffect(() => {
    if (key === undefined) {
      return undefined;
    }
    const controller = new AbortController();
    fetchData(controller.signal).then(
      (data) => {
        if (!controller.signal.aborted) {
          setState({ key, data });
        }
      },
      (error: unknown) => {
        if (!controller.signal.aborted) {
          setState((old) => ({ ...old, key, error }));
        }
      },
    );
    return () => {
      controller.abort();
    };
  }, [key, reloadCount]);
  const reload = useCallback(() => {
    setState((old) => ({ ...old, key: undefined, error: undefined }));
    setReloadCount((old) => old + 1);
  }, []);
  return {
    data: state.data,
    error: state.key === key ? state.error : undefined,
    isLoading: key !== undefined && state.key !== key,
    reload,
  };
}

export interface Mutation<A extends readonly unknown[], T> {
  readonly run: (...args: A) => Promise<T | undefined>;
  readonly isBusy: boolean;
  readonly error: unknown;
  readonly clear: () => void;
}

/**
 * Wraps a write request with busy and error state. `run` resolves to `undefined` on failure, and the error stays until
 * the next attempt.
 */
export function useMutation<A extends readonly unknown[], T>(
  mutate: (...args: A) => Promise<T>,
): Mutation<A, T> {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>();
  const latest = useRef(mutate);
  useEffect(() => {
    latest.current = mutate;
  });
  const run = useCallback(async (...args: A) => {
    setBusy(true);
    setError(undefined);
    try {
      return await latest.current(...args);
    } catch (caught: unknown) {
      setError(caught);
      return undefined;
    } finally {
      setBusy(false);
    }
  }, []);
  const clear = useCallback(() => {
    setError(undefined);
  }, []);
  return { run, isBusy, error, clear };
}
