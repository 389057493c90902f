'use client';

import { useFormatter, useTranslations } from 'use-intl';

import { useNodeUsage } from '../../api/use-usage.ts';
import { CapacityGauge } from '../../components/cluster/usage-gauges.tsx';
import { clusterAllocation } from '../../live/allocation.ts';
import { useLive, useTasksOf } from '../../live/live.tsx';
import type { NodeRow } from '../../live/rows.ts';
import { ThroughputGauge, Gauge, Gauges, ShareBar } from '../../ui/charts/gauge.tsx';
import { Bytes } from '../../ui/format/quantity.tsx';

export function NodeUsageGauges({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('usage');
  const { store } = useLive();
  const tasks = useTasksOf('node', node.id);
  const usage = useNodeUsage(node.id);
  const sample = usage.of(node.id)?.usage;
  const ready = { ...node, status: { ...node.status, state: 'ready' as const } };
  const fill = clusterAllocation([ready], tasks, (task) => {
    const service = store.get('services', task.serviceId);
    return service?.spec.task;
  });
  return (
    <Gauges>
      <CapacityGauge
        kind="cpu"
        allocation={fill.cpu}
        used={sample?.cpusUsed === undefined ? undefined : sample.cpusUsed * 1e9}
        isSettled={usage.isSettled}
      />
      <CapacityGauge
        kind="memory"
        allocation={fill.memory}
        used={sample?.memoryUsedBytes}
        isSettled={usage.isSettled}
      />
      <DiskGauge used={sample?.diskUsedBytes} capacity={sample?.diskBytes} />
      <ThroughputGauge
        name={t('network')}
        flows={[
          { name: t('received'), bytesPerSecond: sample?.receivedBytesPerSecond },
          { name: t('sent'), bytesPerSecond: sample?.sentBytesPerSecond },
        ]}
      />
    </Gauges>
  );
}

interface DiskGaugeProps {
  readonly used: number | undefined;
  readonly capacity: number | undefined;
}

function DiskGauge({ used, capacity }: DiskGaugeProps) {
  const t = useTranslations('usage');
  const format = useFormatter();
  const share = used === undefined || capacity === undefined || capacity === 0 ? undefined : used / capacity;
  const percent =
    share === undefined ? '–' : format.number(share, { style: 'percent', maximumFractionDigits: 0 });
  return (
    <Gauge
      name={t('disk')}
      value={percent}
      bar={<ShareBar share={share} label={t('bar', { name: t('disk'), percent })} />}
      note={
        used === undefined || capacity === undefined
          ? '–'
          : t.rich('diskOf', {
              used: () => <Bytes value={used} />,
              capacity: () => <Bytes value={capacity} />,
            })
      }
    />
  );
}
