'use client';

import { createContext, useCallback, useContext, useMemo, useSyncExternalStore, type ReactNode } from 'react';

import type { ServiceSummary } from '@skep/reasons';

import { useAtTime } from './clock.ts';
import { toFrozenNode, toFrozenSummary } from './frozen.ts';
import type { Topic } from './protocol.ts';
import type { NodeRow, RowTypes, TaskRow } from './rows.ts';
import type { LiveStore } from './store.ts';
import { isLost, type Connection, type StreamClient } from './stream-client.ts';
import { nodeLookup, summariesOf, type SummarisedService, summaryOf } from './summaries.ts';
import { useHealth, useHealthOf } from './use-health.ts';

export interface Live {
  readonly store: LiveStore;
  readonly client: StreamClient;
}

const LiveContext = createContext<Live | undefined>(undefined);

export function LiveProvider({ live, children }: { readonly live: Live; readonly children: ReactNode }) {
  return <LiveContext value={live}>{children}</LiveContext>;
}

export function useLive(): Live {
  const live = useContext(LiveContext);
  if (live === undefined) {
    throw new Error('useLive needs a LiveProvider above it');
  }
  return live;
}

function useConnectionSelector<T>(read: (connection: Connection) => T): T {
  const { client } = useLive();
  const subscribe = useCallback((listener: () => void) => client.subscribe(listener), [client]);
  const snapshot = () => read(client.connection);
  return useSyncExternalStore(subscribe, snapshot, snapshot);
}

export function useConnection(): Connection {
  return useConnectionSelector((connection) => connection);
}

/** Returns the connection while there is no quorum or no manager. Otherwise, its changes cause no render. */
function useFrozenConnection(isEnabled = true): Connection | undefined {
  return useConnectionSelector((each) => (isEnabled && (!each.quorum || isLost(each)) ? each : undefined));
}

/** Whether nodes can run tasks that the live store does not have, because they belong to other projects. */
export function useIsFiltered(): boolean {
  return useConnectionSelector(({ welcome }) => welcome?.isFiltered === true);
}

function useStoreSelector<T>(key: string, read: (store: LiveStore) => T): T {
  const { store } = useLive();
  const subscribe = useCallback((listener: () => void) => store.subscribe(key, listener), [store, key]);
  const snapshot = () => read(store);
  return useSyncExternalStore(subscribe, snapshot, snapshot);
}

export function useIsLoaded(): boolean {
  return useStoreSelector('rev', (store) => store.isLoaded);
}

export function useRow<T extends Topic>(topic: T, id: string | undefined): RowTypes[T] | undefined {
  const key = id === undefined ? 'none' : `${topic}/${id}`;
  const row = useStoreSelector(key, (store) => (id === undefined ? undefined : store.get(topic, id)));
  const frozen = useFrozenConnection(topic === 'nodes');
  return useMemo(
    () => (frozen === undefined || row === undefined ? row : toFrozenNode(row as NodeRow, frozen)),
    [row, frozen],
  ) as RowTypes[T] | undefined;
}

/** Returns the last state of a row that was removed recently. */
export function useRemovedRow<T extends Topic>(topic: T, id: string): RowTypes[T] | undefined {
  return useStoreSelector(`${topic}/${id}`, (store) => store.getRemoved(topic, id)) as
    | RowTypes[T]
    | undefined;
}

export function useRows<T extends Topic>(topic: T): readonly RowTypes[T][] {
  const rows = useStoredRows(topic);
  const frozen = useFrozenConnection(topic === 'nodes');
  return useMemo(
    () =>
      frozen === undefined ? rows : rows.map((row) => toFrozenNode(row as NodeRow, frozen) as RowTypes[T]),
    [rows, frozen],
  );
}

export function useStoredRows<T extends Topic>(topic: T): readonly RowTypes[T][] {
  return useStoreSelector(topic, (store) =>
    store.list(topic),
  ) as readonly unknown[] as readonly RowTypes[T][];
}

/**
 * Returns all tasks, throttled to one render per second, for views that are too expensive to render on every change.
 */
export function useThrottledTasks(): readonly TaskRow[] {
  const { store } = useLive();
  return useAtTime(1_000, () => store.list('tasks')) as readonly unknown[] as readonly TaskRow[];
}

/** With more tasks than this, pages render only what is near the viewport. */
const LARGE_CLUSTER_TASKS = 2_000;

export function useIsLargeCluster(): boolean {
  return useStoreSelector('tasks', (store) => store.list('tasks').length > LARGE_CLUSTER_TASKS);
}

export const INDEXES = [
  { name: 'tasksByService', topic: 'tasks', column: 'serviceId' },
  { name: 'tasksByNode', topic: 'tasks', column: 'nodeId' },
] as const;

export function useTasksOf(by: 'service' | 'node', id: string | undefined): readonly TaskRow[] {
  const name = by === 'service' ? 'tasksByService' : 'tasksByNode';
  return useStoreSelector(`index:${name}/${id ?? ''}`, (store) =>
    store.indexed(name, id ?? ''),
  ) as readonly unknown[] as readonly TaskRow[];
}

export function useNodeOf(): (id: string) => NodeRow | undefined {
  return nodeLookup(useRows('nodes'));
}

export function useSummary(service: RowTypes['services'] | undefined): ServiceSummary | undefined {
  const tasks = useTasksOf('service', service?.id);
  const nodes = useStoredRows('nodes');
  const isFrozen = useFrozenConnection() !== undefined;
  const context = { nodeOf: nodeLookup(nodes), health: useHealthOf('service', service?.id ?? '') };
  const summary = useAtTime(
    5_000,
    (nowMs) => service && summaryOf(service, tasks, { ...context, nowMs }).summary,
  );
  return useMemo(() => (summary && isFrozen ? toFrozenSummary(summary) : summary), [summary, isFrozen]);
}

/** Returns all services with their summaries, updated on every change and at least every 5 s. */
export function useSummaries(): readonly SummarisedService[] {
  const { store } = useLive();
  const health = useHealth();
  const services = useRows('services');
  const tasks = useRows('tasks');
  const nodes = useStoredRows('nodes');
  const isFrozen = useFrozenConnection() !== undefined;
  const tasksOf = (id: string) =>
    store.indexed('tasksByService', id) as readonly unknown[] as readonly TaskRow[];
  const all = useAtTime(5_000, (nowMs) => summariesOf({ services, tasks, tasksOf, nodes, health }, nowMs));
  return useMemo(
    () => (isFrozen ? all.map((each) => ({ ...each, summary: toFrozenSummary(each.summary) })) : all),
    [all, isFrozen],
  );
}

const REVISION_TIMEOUT_MS = 3_000;

/**
 * Returns a function that waits until the store has reached `rev` (read-your-writes), so that users see their change
 * before the form closes.
 */
export function useWaitForRevision(): (rev: number) => Promise<void> {
  const { store } = useLive();
  return useCallback(
    (rev: number) =>
      new Promise<void>((resolve) => {
        if (store.rev >= rev) {
          resolve();
          return;
        }
        const finish = () => {
          clearTimeout(timer);
          unsubscribe();
          resolve();
        };
        const timer = setTimeout(finish, REVISION_TIMEOUT_MS);
        const unsubscribe = store.subscribe('rev', () => {
          if (store.rev >= rev) {
            finish();
          }
        });
      }),
    [store],
  );
}
