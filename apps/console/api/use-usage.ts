'use client';

import { useMemo } from 'react';

import type { NodeUsage, RouteUsage, ServiceUsage, TaskUsage } from '@skep/contract';

import { call } from './call.ts';
import { usePolling } from './use-polling.ts';

/** The shortest reporting interval of a node. */
const INTERVAL_MIN_MS = 10_000;

export type ContainerUsage = NonNullable<TaskUsage['usage']>;

interface Measured {
  readonly id: string;
  readonly usage?: { readonly intervalMs: number } | undefined;
}

/** Current usage by ID. The flag is false until the first response or error. */
export interface Usage<T> {
  readonly isSettled: boolean;
  readonly of: (id: string) => T | undefined;
  readonly all: readonly T[];
}

/** Returns the polling interval: the shortest reporting interval among the items. */
function pollIntervalMs(page: { readonly items: readonly Measured[] } | undefined): number {
  const intervals = page?.items.flatMap(({ usage }) => (usage === undefined ? [] : [usage.intervalMs])) ?? [];
  return Math.max(INTERVAL_MIN_MS, Math.min(...(intervals.length === 0 ? [INTERVAL_MIN_MS] : intervals)));
}

/**
 * Polls usage. A new leader has no usage data yet. The result is then empty, and pages
 * show only reservations.
 */
function useUsage<T extends Measured>(
  key: string | undefined,
  fetcher: (signal: AbortSignal) => Promise<{ readonly items: readonly T[] }>,
): Usage<T> {
  const { data, error } = usePolling(key, fetcher, pollIntervalMs);
  return useMemo(() => {
    const all = error === undefined ? (data?.items ?? []) : [];
    const byId = new Map(all.map((item) => [item.id, item]));
    return { isSettled: data !== undefined || error !== undefined, of: (id) => byId.get(id), all };
  }, [data, error]);
}

export function useNodeUsage(id?: string): Usage<NodeUsage> {
  return useUsage(`nodes ${id ?? ''}`, (signal) =>
    call('listNodeUsage', { query: id === undefined ? {} : { id }, signal }),
  );
}

export function useServiceUsage(id?: string): Usage<ServiceUsage> {
  return useUsage(`services ${id ?? ''}`, (signal) =>
    call('listServiceUsage', { query: id === undefined ? {} : { id }, signal }),
  );
}

export function useRouteUsage(service?: string): Usage<RouteUsage> {
  return useUsage(`routes ${service ?? ''}`, (signal) =>
    call('listRouteUsage', { query: service === undefined ? {} : { service }, signal }),
  );
}

export function useAllTaskUsage(isEnabled: boolean): Usage<TaskUsage> {
  return useUsage(isEnabled ? 'tasks' : undefined, (signal) => call('listTaskUsage', { signal }));
}

/** Polls the usage of one task, or of the tasks of a service or node. */
export function useTaskUsage(by: 'id' | 'service' | 'node', id: string): Usage<TaskUsage> {
  return useUsage(`tasks ${by} ${id}`, (signal) => call('listTaskUsage', { query: { [by]: id }, signal }));
}
