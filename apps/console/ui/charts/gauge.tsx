'use client';

import clsx from 'clsx';
import type { ReactNode } from 'react';

import { Bytes } from '../format/quantity.tsx';

interface ShareBarProps {
  /** How much of it is taken; undefined where nobody knows. */
  readonly share: number | undefined;
  /** Where the reservations end. */
  readonly mark?: number | undefined;
  /** The same in words. */
  readonly label: string;
  /** A way that ends at 100 %, where nothing is full. */
  readonly isProgress?: boolean;
  readonly className?: string;
}

const percent = (share: number) => `${String(Math.min(100, Math.max(share > 0 ? 1 : 0, share * 100)))}%`;

/** How full something is, with a notch where the reservations end. */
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

/** A strip of figures, two beside each other where it is narrow. */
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

/** One figure with its bar and what it is measured against. */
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

interface Flow {
  readonly name: string;
  readonly bytesPerSecond: number | undefined;
}

/** What goes in and out: there is nothing that it could fill. */
export function FlowGauge({ name, flows }: { readonly name: string; readonly flows: readonly Flow[] }) {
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
