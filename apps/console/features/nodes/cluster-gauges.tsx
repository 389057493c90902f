'use client';

import { useMemo } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { faultTolerance } from '@skep/reasons';

import { useTrends } from '../../api/use-trends.ts';
import { useNodeUsage } from '../../api/use-usage.ts';
import { CapacityGauge } from '../../components/cluster/usage-gauges.tsx';
import { clusterAllocation } from '../../live/allocation.ts';
import { useRows, useStoredRows, useSummaries } from '../../live/live.tsx';
import { totalUsage } from '../../live/usage.ts';
import { Gauge, Gauges } from '../../ui/charts/gauge.tsx';
import { SlotBar } from '../../ui/status/slot-bar.tsx';
import { useCan } from '../session/session.tsx';

/** Shows the tasks, the capacity and the managers of the cluster. */
export function ClusterGauges() {
  const t = useTranslations('overview');
  const format = useFormatter();
  const tasks = useRows('tasks');
  const nodes = useRows('nodes');
  const services = useSummaries();
  const { tolerance, managers } = faultTolerance(nodes);
  // Without a quorum no node is ready, so the capacity is the last known one.
  const storedNodes = useStoredRows('nodes');
  const fill = useMemo(() => {
    const specs = new Map(services.map(({ service }) => [service.id, service.spec.task]));
    return clusterAllocation(storedNodes, tasks, (task) => specs.get(task.serviceId));
  }, [services, storedNodes, tasks]);
  // The tasks of a job end, so they are neither healthy nor missing.
  const longRunning = services.filter(({ summary }) => !summary.isJob);
  const healthy = longRunning.reduce((sum, { summary }) => sum + summary.healthy, 0);
  const desired = longRunning.reduce((sum, { summary }) => sum + summary.desired, 0);
  const bars = longRunning.flatMap(({ summary }) => summary.bar);
  const usage = useNodeUsage();
  const used = totalUsage(usage.all);
  const [trend] = useTrends('cluster', useCan('cluster.read')).values();
  const reachable = nodes.filter(
    (node) => node.manager !== undefined && node.manager.reachability !== 'unreachable',
  );
  return (
    <Gauges>
      <Gauge
        size="large"
        name={t('tasks')}
        value={
          <>
            {format.number(healthy)}
            <span className="text-muted">/{format.number(desired)}</span>
          </>
        }
        bar={
          <SlotBar slots={bars.length === 0 ? ['wait'] : bars} label={t('tasksBar', { healthy, desired })} />
        }
        note={t('tasksNote', { services: longRunning.length })}
      />
      <CapacityGauge
        kind="cpu"
        allocation={fill.cpu}
        used={used.nanoCpus}
        isSettled={usage.isSettled}
        size="large"
        trend={trend?.cpusUsed}
      />
      <CapacityGauge
        kind="memory"
        allocation={fill.memory}
        used={used.memoryBytes}
        isSettled={usage.isSettled}
        size="large"
        trend={trend?.memoryUsedBytes}
      />
      <Gauge
        size="large"
        name={t('managers')}
        value={
          <>
            {reachable.length}
            <span className="text-muted">/{managers}</span>
          </>
        }
        bar={
          <SlotBar
            slots={nodes.flatMap((node) =>
              node.manager === undefined ? [] : [node.manager.reachability === 'unreachable' ? 'bad' : 'ok'],
            )}
            label={t('managersBar', { reachable: reachable.length, managers })}
          />
        }
        note={t('tolerance', { tolerance })}
      />
    </Gauges>
  );
}
