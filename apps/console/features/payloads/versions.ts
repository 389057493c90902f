import type { Plan, PlanAction } from '@skep/contract';
import { ORIGINAL_NAME_LABEL } from '@skep/model/stack-label';

import type { ConfigRow, SecretRow, ServiceRow } from '../../live/rows.ts';

export type PayloadKind = 'secret' | 'config';
export type Payload = SecretRow | ConfigRow;

export interface PayloadVersion {
  readonly payload: Payload;
  readonly users: readonly ServiceRow[];
}

/** A secret or config with its former versions. */
export interface VersionedPayload extends PayloadVersion {
  /** Newest first. */
  readonly former: readonly PayloadVersion[];
}

export function usesPayload(kind: PayloadKind, id: string, { spec }: ServiceRow): boolean {
  const { secrets = [], configs = [] } = spec.task.container;
  return kind === 'secret'
    ? secrets.some(({ secretId }) => secretId === id)
    : configs.some(({ configId }) => configId === id);
}

/**
 * Groups former versions under the current one. A former version whose current one was removed is listed separately.
 */
export function groupVersions(
  kind: PayloadKind,
  payloads: readonly Payload[],
  services: readonly ServiceRow[],
): readonly VersionedPayload[] {
  const names = new Set(payloads.map(({ spec }) => spec.name));
  const headOf = ({ spec }: Payload): string => {
    const name = spec.labels?.[ORIGINAL_NAME_LABEL];
    return name !== undefined && names.has(name) ? name : spec.name;
  };
  const withUsers = (payload: Payload): PayloadVersion => ({
    payload,
    users: services.filter((service) => usesPayload(kind, payload.id, service)),
  });
  const groups = Map.groupBy(payloads, headOf);
  return payloads
    .filter((payload) => headOf(payload) === payload.spec.name)
    .map((payload) => ({
      ...withUsers(payload),
      former: (groups.get(payload.spec.name) ?? [])
        .filter((each) => each !== payload)
        .toSorted((a, b) => b.createdAtMs - a.createdAtMs)
        .map(withUsers),
    }));
}

/** Returns the services that use any version, sorted by name. */
export function allUsers({ users, former }: VersionedPayload): readonly ServiceRow[] {
  const all = [...users, ...former.flatMap((version) => version.users)];
  return [...new Map(all.map((service) => [service.id, service])).values()].toSorted((a, b) =>
    a.spec.name < b.spec.name ? -1 : 1,
  );
}

export type StepState = 'waiting' | 'updating' | 'done' | 'stopped' | 'gone';

/**
 * Returns a service's progress in a rotation. A service that was updated but lacks the newest version was rolled back.
 */
export function stepOf(
  kind: PayloadKind,
  newestId: string,
  { service, wasUpdated }: { readonly service: ServiceRow | undefined; readonly wasUpdated: boolean },
): StepState {
  if (service === undefined) {
    return 'gone';
  }
  if (!usesPayload(kind, newestId, service)) {
    return wasUpdated ? 'stopped' : 'waiting';
  }
  const state = service.updateStatus?.state;
  if (state === 'paused' || state === 'rollback_paused') {
    return 'stopped';
  }
  return state === 'updating' || state === 'rollback_started' ? 'updating' : 'done';
}

/** Returns the next service to update: the first waiting one, unless an update is running or has stopped. */
export function nextToUpdate<T>(
  steps: readonly { readonly key: T; readonly state: StepState }[],
): T | undefined {
  const isBlocked = steps.some(({ state }) => state === 'updating' || state === 'stopped');
  return isBlocked ? undefined : steps.find(({ state }) => state === 'waiting')?.key;
}

/** Whether services are queued and no update has stopped. */
export function isInProgress(steps: readonly { readonly state: StepState }[]): boolean {
  return steps.some(({ state }) => state === 'waiting') && steps.every(({ state }) => state !== 'stopped');
}

/** Builds the plan of a rotation in the API's plan format. */
export function planRotation(
  kind: PayloadKind,
  name: string,
  services: readonly { readonly name: string; readonly tasks: number }[],
): Plan {
  const none = { tasksStarted: 0, tasksRestarted: 0, tasksStopped: 0 };
  const version: PlanAction = { kind, op: 'create', name, changes: [], ...none };
  const updates = services.map((service): PlanAction => ({
    ...none,
    kind: 'service',
    op: 'update',
    name: service.name,
    changes: [],
    tasksRestarted: service.tasks,
  }));
  const tasksRestarted = services.reduce((sum, { tasks }) => sum + tasks, 0);
  return {
    planId: '',
    baseRev: 0,
    actions: [version, ...updates],
    warnings: [],
    blockers: [],
    impact: { ...none, tasksRestarted },
  };
}
