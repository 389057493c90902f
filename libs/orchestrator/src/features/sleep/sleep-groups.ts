import { STACK_LABEL, routeIdOf, type Service } from '@skep/model';
import { sleepAfterMsOf } from '@skep/model/sleep';
import type { ReadTx, WriteTx } from '@skep/store';

import { servedRoutesOf } from '../routes/served-routes.ts';

/** Services that sleep and wake together: those of one stack that have the label, or a single service. */
export interface SleepGroup {
  readonly key: string;
  /** The services with the label and their sidecars, and those that still sleep after losing it. */
  readonly members: readonly Service[];
  /** The other services of the stack. */
  readonly others: readonly Service[];
}

const keyOf = ({ id, spec }: Service): string => spec.labels?.[STACK_LABEL] ?? `/${id}`;

export const hasSleepLabel = ({ spec }: Service): boolean => sleepAfterMsOf(spec) !== undefined;

const isSleeper = (service: Service): boolean => service.sleeping !== undefined || hasSleepLabel(service);

export function sleepGroupsOf(tx: ReadTx): SleepGroup[] {
  const sleepers = tx.find('service', 'usesSleep').filter(isSleeper);
  const byKey = new Map(sleepers.map((service) => [keyOf(service), service]));
  return [...byKey.values()].map((service) => sleepGroupOf(tx, service));
}

export function sleepGroupOf(tx: ReadTx, service: Service): SleepGroup {
  const stack = service.spec.labels?.[STACK_LABEL];
  const candidates = stack === undefined ? [service] : tx.find('service', 'stack', stack);
  const all = candidates.filter(({ pendingDelete }) => pendingDelete !== true);
  const sleepers = all.filter(isSleeper);
  const members = new Set([...sleepers, ...sleepers.flatMap(({ spec }) => tx.sidecarsOf(spec.name))]);
  return { key: keyOf(service), members: [...members], others: all.filter((each) => !members.has(each)) };
}

export const routeIdsOf = (service: Service): string[] =>
  servedRoutesOf(service).map(({ name }) => routeIdOf(service.id, name));

/** Returns the fields that wake a service. Its start order applies again, as after a stop. */
export const wakeFields = ({ sleeping }: Service, nowMs: number): Pick<Service, 'sleeping' | 'resumedAtMs'> =>
  sleeping === undefined ? {} : { sleeping: undefined, resumedAtMs: nowMs };

/** Wakes the members of a group, and returns those that slept. */
export function wakeGroup(tx: WriteTx, { members }: SleepGroup): Service[] {
  return members
    .filter(({ sleeping }) => sleeping !== undefined)
    .map((service) => tx.patch('service', service.id, wakeFields(service, tx.nowMs)));
}
