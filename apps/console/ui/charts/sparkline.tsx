import clsx from 'clsx';

import { sparkPath, sparkTop } from './spark-path.ts';

interface SparklineProps {
  /** One for each time, the newest last; null is a gap. */
  readonly values: readonly (number | null)[] | undefined;
  /** What is as high as the line can go: what it is a part of, or the highest of those beside it. */
  readonly top?: number | undefined;
  readonly className?: string;
}

/** The last hour as a line without numbers, beside the figure that says what it is: readers hear only that. */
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
