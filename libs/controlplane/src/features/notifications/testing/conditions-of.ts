import type { Observations } from '@skep/health';
import { defaultClusterSpec } from '@skep/model/defaults';
import { KINDS, Store, type Kind, type ReadTx } from '@skep/store';

import { HealthMonitor } from '../../health/health-monitor.ts';
import type { Evaluation } from '../condition-types.ts';
import { evaluateConditions } from '../conditions.ts';
import type { VolumeEvent } from '../volume-events.ts';

export const NO_USAGE = { node: () => undefined, task: () => undefined, route: () => undefined };

export type Objects = Readonly<Partial<Record<Kind, readonly object[]>>>;

/** Returns a state with these objects, all written at `atMs`. They need only the fields that the checks read. */
export function stateOf({ cluster: [fields] = [], ...others }: Objects, atMs: number): ReadTx {
  const cluster = {
    id: 'c',
    spec: defaultClusterSpec(),
    ca: { certificatePem: '' },
    addressPools: [],
    ...fields,
  };
  const objects: Objects = { ...others, cluster: [cluster] };
  return new Store().plan(
    (tx) => {
      KINDS.forEach((kind) => objects[kind]?.forEach((object) => tx.create(kind, object as never)));
      return tx;
    },
    { nowMs: atMs },
  ).value;
}

/** Runs all checks as a leader, and returns the alert conditions. */
export function conditionsOf(
  tx: ReadTx,
  nowMs: number,
  observed: Partial<Observations> = {},
  events: readonly VolumeEvent[] = [],
): Evaluation {
  const monitor = new HealthMonitor({
    clock: { nowMs: () => nowMs, monotonicMs: () => nowMs },
    view: (fn) => fn(tx),
    observe: () => ({ isLeader: true, usage: NO_USAGE, ...observed }),
  });
  const report = monitor.report();
  const failed = report.findings.find(({ reason }) => reason.code === 'check.failed');
  if (failed !== undefined) {
    throw new Error(JSON.stringify(failed.reason.params));
  }
  return evaluateConditions(tx, report, events, nowMs);
}
