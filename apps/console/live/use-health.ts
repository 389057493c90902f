'use client';

import { useSyncExternalStore } from 'react';

import type { SubjectKind } from '@skep/model';

import { indexHealth, type Health, type HealthReport, type SubjectHealth } from './health.ts';

const LOADING = indexHealth({ status: 'loading', findings: [], checks: [] });
const listeners = new Set<() => void>();
let health = LOADING;

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Replaces the findings of this tab. `undefined` discards them. */
export function publishHealth(report: HealthReport | undefined): void {
  health = report === undefined ? LOADING : indexHealth(report, health);
  for (const listener of listeners) {
    listener();
  }
}

/** Returns the managers' findings, from which the console takes every verdict. */
export function useHealth(): Health {
  return useSyncExternalStore(
    subscribe,
    () => health,
    () => LOADING,
  );
}

/** Returns the findings of one object. Those of others cause no render. */
export function useHealthOf(kind: SubjectKind, id: string): SubjectHealth {
  const read = () => health.of(kind, id);
  return useSyncExternalStore(subscribe, read, read);
}
