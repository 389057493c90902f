import clsx from 'clsx';

import { sparkPath, sparkTop } from './spark-path.ts';

interface SparklineProps {
  /** Oldest first. Null is a gap. */
  readonly values: readonly (number | null)[] | undefined;
  /** The top of the scale, such as the capacity or the maximum of neighbouring sparklines. */
  readonly top?: number | undefined;
  readonly className?: string;
}

/** Shows the last hour as a small line without axes. Screen readers get only the adjacent value. */
export function Sparkline({ values = [], top, className }: SparklineProps) {
  return (
    <svg
      aria-hidden="true"
      viewBox={`0 0 ${String(Math.max(1, values.length - 1))} 1`}
      preserveAspectRatio="none"
      className={clsx('overflow-visible text-accent', className ?? 'h-4 w-12 shrink-0')}
    >
      <path
        d={sparkPath(values, sparkTop(values, top))}
        fill="none"
        stroke="currentColor"
        strokeWidth={1.25}
        strokeLinecap="round"
        strokeLinejoin="round"
        vectorEffect="non-scaling-stroke"
      />
    </svg>
  );
}
