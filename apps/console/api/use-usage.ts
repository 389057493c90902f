'use client';

import { useMemo } from 'react';

import type { NodeUsage, ServiceUsage, TaskUsage } from '@skep/contract';

import { call } from './call.ts';
import { usePolled } from './use-polled.ts';

/** Nodes measure no more often. */
const PACE_MIN_MS = 10_000;
/** More than a page of the console can show. */
const TASKS_MAX = 10_000;

export type ContainerUse = NonNullable<TaskUsage['usage']>;

interface Measured {
  readonly id: string;
  readonly usage?: { readonly intervalMs: number } | undefined;
}

/** What is used now, by id. `isAsked` is false until the first answer or refusal is here. */
export interface Usage<T> {
  readonly isAsked: boolean;
  readonly of: (id: string) => T | undefined;
  readonly all: readonly T[];
}

/** A new question when a new measurement can be expected. */
function paceOf(page: { readonly items: readonly Measured[] } | undefined): number {
  const paces = page?.items.flatMap(({ usage }) => (usage === undefined ? [] : [usage.intervalMs])) ?? [];
  return Math.max(PACE_MIN_MS, Math.min(...(paces.length === 0 ? [PACE_MIN_MS] : paces)));
}

/**
 * Managers of an earlier version cannot tell, and a new leader has yet to hear: then there are no figures, and the page says
 * only what is reserved.
 */
function useUsage<T extends Measured>(
  key: string | undefined,
  ask: (signal: AbortSignal) => Promise<{ readonly items: readonly T[] }>,
): Usage<T> {
  const { data, error } = usePolled(key, ask, paceOf);
  return useMemo(() => {
    const all = error === undefined ? (data?.items ?? []) : [];
    const byId = new Map(all.map((item) => [item.id, item]));
    return { isAsked: data !== undefined || error !== undefined, of: (id) => byId.get(id), all };
  }, [data, error]);
}

/** Of one node, or of all. */
export function useNodeUsage(id?: string): Usage<NodeUsage> {
  return useUsage(`nodes ${id ?? ''}`, (signal) =>
    call('listNodeUsage', { query: id === undefined ? {} : { id }, signal }),
  );
}

/** Of one service, or of all. */
export function useServiceUsage(id?: string): Usage<ServiceUsage> {
  return useUsage(`services ${id ?? ''}`, (signal) =>
    call('listServiceUsage', { query: id === undefined ? {} : { id }, signal }),
  );
}

/** Of every running task, as long as somebody wants it. */
export function useAllTaskUsage(isWanted: boolean): Usage<TaskUsage> {
  return useUsage(isWanted ? 'tasks' : undefined, (signal) =>
    call('listTaskUsage', { query: { limit: TASKS_MAX }, signal }),
  );
}

/** Of one task, or of those of a service or a node. */
export function useTaskUsage(by: 'id' | 'service' | 'node', id: string): Usage<TaskUsage> {
  return useUsage(`tasks ${by} ${id}`, (signal) => call('listTaskUsage', { query: { [by]: id }, signal }));
}
