import clsx from 'clsx';

import { LazyBoundary, lazyNamed } from '../browser/lazy.tsx';
import type { SparklineProps } from './spark-drawing.tsx';

/** Loaded lazily, because the values also arrive after the page. */
const SparkDrawing = lazyNamed(async () => (await import('./spark-drawing.tsx')).SparkDrawing);

/** Shows the last hour as a small line without axes. Screen readers get only the adjacent value. */
export function Sparkline({ className, ...props }: SparklineProps & { readonly className?: string }) {
  return (
    <span className={clsx('block', className ?? 'h-4 w-12 shrink-0')}>
      <LazyBoundary>{props.values === undefined ? null : <SparkDrawing {...props} />}</LazyBoundary>
    </span>
  );
}
