import type { RequestOf, UsageTrend, UsageTrendsView } from '@skep/contract';
import { CLUSTER_SERIES_ID, type UsageHistory, type UsageKind } from '@skep/controlplane/usage-history';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';

import { nodeName, taskName } from '../../core/lookup.ts';
import { isRunning } from './current-usage.ts';
import { byDeviation } from './deviation.ts';

const MINUTE_MS = 60_000;
/** An hour at the resolution of sparklines, and of the task comparison. */
const SPARKLINE = { stepMs: 3 * MINUTE_MS, count: 20 } as const;
const COMPARISON = { stepMs: MINUTE_MS, count: 60 } as const;
const ITEMS_MAX = 1000;
/** More tasks are hard to compare in one chart. */
const TASKS_MAX = 12;

interface Subject {
  readonly id: string;
  readonly name: string;
  /** The ID of its series. */
  readonly key: string;
}

/** Returns the last hour's usage of many objects. @throws SwarmError `not_found` */
export function usageTrends(
  tx: ReadTx,
  history: UsageHistory,
  { of, service, nowMs }: RequestOf<'listUsageTrends'>['query'] & { readonly nowMs: number },
): UsageTrendsView {
  const kind = ({ cluster: 'cluster', nodes: 'node', services: 'service', tasks: 'task' } as const)[of];
  const { stepMs, count } = kind === 'task' ? COMPARISON : SPARKLINE;
  const line = (key: string, name: 'cpusUsed' | 'memoryUsedBytes'): (number | null)[] | undefined =>
    history.trend(kind, key, name, { nowMs, stepMs, count })?.map(rounded);
  const items = subjectsOf(tx, kind, service).flatMap(({ id, name, key }): UsageTrend[] => {
    const cpusUsed = line(key, 'cpusUsed');
    const memoryUsedBytes = line(key, 'memoryUsedBytes');
    return cpusUsed === undefined || memoryUsedBytes === undefined
      ? []
      : [{ id, name, cpusUsed, memoryUsedBytes }];
  });
  return {
    fromMs: (Math.floor(nowMs / stepMs) - count + 1) * stepMs,
    stepMs,
    items: kind === 'task' ? byDeviation(items).slice(0, TASKS_MAX) : items,
  };
}

function subjectsOf(
  tx: ReadTx,
  kind: Exclude<UsageKind, 'route'>,
  service: string | undefined,
): readonly Subject[] {
  switch (kind) {
    case 'cluster': {
      const cluster = tx.cluster();
      return [{ id: cluster?.id ?? '', name: cluster?.spec.name ?? '', key: CLUSTER_SERIES_ID }];
    }
    case 'node':
      return tx
        .list('node')
        .slice(0, ITEMS_MAX)
        .map((node) => ({ id: node.id, name: nodeName(node), key: node.id }));
    case 'service':
      return tx
        .list('service')
        .slice(0, ITEMS_MAX)
        .map(({ id, spec }) => ({ id, name: spec.name, key: id }));
    case 'task':
      return tx
        .tasksByService(resolveService(tx, service ?? '').id)
        .filter(isRunning)
        .map((task) => ({ id: task.id, name: taskName(task), key: task.id }));
  }
}

/** Three digits are enough for a sparkline. */
function rounded(value: number | null): number | null {
  return value === null ? null : Number(value.toPrecision(3));
}
