'use client';

import clsx from 'clsx';
import type { ReactNode } from 'react';

import { Bytes } from '../format/quantity.tsx';

interface ShareBarProps {
  /** The filled fraction. Undefined without a measurement. */
  readonly share: number | undefined;
  /** The reserved fraction. */
  readonly mark?: number | undefined;
  /** The accessible label. */
  readonly label: string;
  /** A progress bar, which shows no warning colours as it fills. */
  readonly isProgress?: boolean;
  readonly className?: string;
}

const percent = (share: number) => `${String(Math.min(100, Math.max(share > 0 ? 1 : 0, share * 100)))}%`;

/** Shows a utilization bar with a marker for the reservation. */
export function ShareBar({ share, mark = 0, label, isProgress = false, className }: ShareBarProps) {
  return (
    <span role="img" aria-label={label} className={clsx('relative block', className ?? 'h-2.5')}>
      <span className="block h-full overflow-hidden rounded-[1px] bg-raised">
        {share === undefined ? null : (
          <span
            className={clsx(
              'block h-full rounded-[1px]',
              isProgress || share <= 0.75 ? 'bg-accent' : share <= 0.9 ? 'bg-warn' : 'bg-bad',
            )}
            style={{ width: percent(share) }}
          />
        )}
      </span>
      {mark > 0 ? (
        <span
          className="absolute -inset-y-0.5 -ml-px w-0.5 rounded-full bg-text ring-1 ring-surface"
          style={{ left: percent(mark) }}
        />
      ) : null}
    </span>
  );
}

/** Shows a row of gauges, in two columns on narrow screens. */
export function Gauges({ children }: { readonly children: ReactNode }) {
  return (
    <dl className="grid grid-cols-2 gap-px overflow-hidden rounded-md border border-line bg-line lg:grid-cols-4">
      {children}
    </dl>
  );
}

interface GaugeProps {
  readonly name: string;
  readonly value: ReactNode;
  readonly bar: ReactNode;
  readonly note: ReactNode;
  readonly size?: 'small' | 'large';
}

/** Shows a value with its bar and a note on its scale. */
export function Gauge({ name, value, bar, note, size = 'small' }: GaugeProps) {
  return (
    <div className="min-w-0 bg-surface px-4 py-3">
      <dt className="text-xs text-muted">{name}</dt>
      <dd>
        <span
          className={clsx(
            'block font-[550] tracking-[-0.01em] figures',
            size === 'large' ? 'text-xl' : 'text-lg',
          )}
        >
          {value}
        </span>
        <span className="my-1.5 block">{bar}</span>
        <span className="block text-xs text-muted figures">{note}</span>
      </dd>
    </div>
  );
}

interface Throughput {
  readonly name: string;
  readonly bytesPerSecond: number | undefined;
}

/** Shows inbound and outbound throughput. It has no bar, because there is no capacity. */
export function ThroughputGauge({
  name,
  flows,
}: {
  readonly name: string;
  readonly flows: readonly Throughput[];
}) {
  return (
    <div className="min-w-0 bg-surface px-4 py-3">
      <dt className="text-xs text-muted">{name}</dt>
      {flows.map((flow) => (
        <dd key={flow.name} className="mt-2 flex flex-wrap items-baseline justify-between gap-x-3">
          <span className="text-xs text-muted">{flow.name}</span>
          <span className="font-[550]">
            {flow.bytesPerSecond === undefined ? '–' : <Bytes value={flow.bytesPerSecond} isPerSecond />}
          </span>
        </dd>
      ))}
    </div>
  );
}
