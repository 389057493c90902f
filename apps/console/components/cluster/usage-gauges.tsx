'use client';

import { useTranslations } from 'use-intl';

import type { ServiceUsage } from '@skep/contract';

import type { Allocation } from '../../live/allocation.ts';
import type { ServiceRow } from '../../live/rows.ts';
import { usageBar } from '../../live/usage.ts';
import { ThroughputGauge, Gauge, Gauges, ShareBar } from '../../ui/charts/gauge.tsx';
import { Sparkline } from '../../ui/charts/sparkline.tsx';
import { Bytes, Cpus, usePercentText } from '../../ui/format/quantity.tsx';

type Kind = 'cpu' | 'memory';

/** Formats CPU in nano-CPUs, or memory in bytes. */
function Amount({ kind, value }: { readonly kind: Kind; readonly value: number }) {
  return kind === 'cpu' ? <Cpus nanos={value} /> : <Bytes value={value} />;
}

interface CapacityGaugeProps {
  readonly kind: Kind;
  readonly allocation: Allocation;
  /** Undefined without a measurement. The gauge then shows only reservations. */
  readonly used: number | undefined;
  readonly isSettled: boolean;
  readonly size?: 'small' | 'large';
  /** Usage over the last hour. */
  readonly trend?: readonly (number | null)[] | undefined;
}

/** Shows usage and reservations as a share of node capacity. */
export function CapacityGauge({
  kind,
  allocation,
  used,
  isSettled,
  size = 'small',
  trend,
}: CapacityGaugeProps) {
  const t = useTranslations('usage');
  const percentText = usePercentText();
  const { capacity, reserved } = allocation;
  const shareOf = (value: number) => (capacity === 0 ? 0 : value / capacity);
  const percent = (value: number) => percentText(shareOf(value));
  const amounts = {
    reserved: () => <Amount kind={kind} value={reserved} />,
    capacity: () => <Amount kind={kind} value={capacity} />,
  };
  if (used === undefined && isSettled) {
    return (
      <Gauge
        size={size}
        name={t(`reserved.${kind}`)}
        value={percent(reserved)}
        bar={
          <ShareBar
            share={shareOf(reserved)}
            label={t('bar', { name: t(`reserved.${kind}`), percent: percent(reserved) })}
          />
        }
        note={t.rich('reservedOf', amounts)}
      />
    );
  }
  return (
    <Gauge
      size={size}
      name={t(`used.${kind}`)}
      value={
        <span className="flex items-center justify-between gap-3">
          {used === undefined ? '–' : percent(used)}
          {trend === undefined ? null : (
            <Sparkline
              values={trend}
              // Trends are in CPUs, not nano-CPUs.
              top={kind === 'cpu' ? capacity / 1e9 : capacity}
              className="h-5 w-20 min-w-0"
            />
          )}
        </span>
      }
      bar={
        <ShareBar
          share={used === undefined ? undefined : shareOf(used)}
          mark={shareOf(reserved)}
          label={t('barWithMark', {
            name: t(`used.${kind}`),
            percent: used === undefined ? '–' : percent(used),
            reserved: percent(reserved),
          })}
        />
      }
      note={t.rich('usedOf', {
        ...amounts,
        used: () => (used === undefined ? '–' : <Amount kind={kind} value={used} />),
      })}
    />
  );
}

type Resources = NonNullable<ServiceRow['spec']['task']['resources']>;

interface ContainerGaugeProps {
  readonly kind: Kind;
  readonly used: number | undefined;
  readonly reserved: number | undefined;
  readonly limit: number | undefined;
  /** Whether the reservation and the limit are sums over several tasks. */
  readonly scope: 'total' | 'perTask';
}

function ContainerGauge({ kind, used, reserved, limit, scope }: ContainerGaugeProps) {
  const t = useTranslations('usage');
  const percentText = usePercentText();
  const { share, mark } = usageBar({ used, reserved, limit });
  const bound = limit ?? reserved;
  const percent = used === undefined || bound === undefined ? '–' : percentText(used / bound);
  return (
    <Gauge
      name={t(`used.${kind}`)}
      value={used === undefined ? '–' : <Amount kind={kind} value={used} />}
      bar={
        <ShareBar
          share={share}
          mark={mark}
          label={
            bound === undefined
              ? t('unbounded')
              : t(limit === undefined ? 'barOfReserved' : 'barOfLimit', { name: t(`used.${kind}`), percent })
          }
        />
      }
      note={
        <>
          {reserved === undefined
            ? t('noReservation')
            : t.rich(`reservedAmount.${scope}`, { amount: () => <Amount kind={kind} value={reserved} /> })}
          {' · '}
          {limit === undefined
            ? t('noLimit')
            : t.rich(`limitAmount.${scope}`, { amount: () => <Amount kind={kind} value={limit} /> })}
        </>
      }
    />
  );
}

interface ContainerGaugesProps {
  readonly usage: ServiceUsage['usage'];
  /** The resources of one task. */
  readonly resources: Resources | undefined;
  /** The number of tasks that the usage is summed over. */
  readonly tasks?: number;
}

/** Shows container usage against reservations and limits. */
export function ContainerGauges({ usage, resources, tasks = 1 }: ContainerGaugesProps) {
  const t = useTranslations('usage');
  const times = (value: number | undefined) => (value === undefined ? undefined : value * tasks);
  const { reservations, limits } = resources ?? {};
  const scope = tasks > 1 ? 'total' : 'perTask';
  return (
    <Gauges>
      <ContainerGauge
        kind="cpu"
        scope={scope}
        used={usage?.cpusUsed === undefined ? undefined : usage.cpusUsed * 1e9}
        reserved={times(reservations?.nanoCpus)}
        limit={times(limits?.nanoCpus)}
      />
      <ContainerGauge
        kind="memory"
        scope={scope}
        used={usage?.memoryUsedBytes}
        reserved={times(reservations?.memoryBytes)}
        limit={times(limits?.memoryBytes)}
      />
      <ThroughputGauge
        name={t('network')}
        flows={[
          { name: t('received'), bytesPerSecond: usage?.receivedBytesPerSecond },
          { name: t('sent'), bytesPerSecond: usage?.sentBytesPerSecond },
        ]}
      />
      <ThroughputGauge
        name={t('diskTraffic')}
        flows={[
          { name: t('read'), bytesPerSecond: usage?.readBytesPerSecond },
          { name: t('written'), bytesPerSecond: usage?.writtenBytesPerSecond },
        ]}
      />
    </Gauges>
  );
}

interface ShareCellProps {
  readonly name: string;
  readonly used: number | undefined;
  readonly capacity: number | undefined;
}

/** Shows usage as a share of capacity in a table cell. */
export function ShareCell({ name, used, capacity }: ShareCellProps) {
  const t = useTranslations('usage');
  const percentText = usePercentText();
  if (used === undefined || capacity === undefined || capacity === 0) {
    return <span className="text-muted">–</span>;
  }
  const percent = percentText(used / capacity);
  return (
    <span className="inline-flex items-center gap-2">
      <ShareBar share={used / capacity} label={t('bar', { name, percent })} className="h-2 w-10" />
      <span aria-hidden="true" className="w-9 text-right figures">
        {percent}
      </span>
    </span>
  );
}

export function UsedCpus({ usage }: { readonly usage: ServiceUsage['usage'] }) {
  return usage?.cpusUsed === undefined ? (
    <span className="text-muted">–</span>
  ) : (
    <Cpus nanos={usage.cpusUsed * 1e9} />
  );
}

export function UsedMemory({ usage }: { readonly usage: ServiceUsage['usage'] }) {
  return usage?.memoryUsedBytes === undefined ? (
    <span className="text-muted">–</span>
  ) : (
    <Bytes value={usage.memoryUsedBytes} />
  );
}
