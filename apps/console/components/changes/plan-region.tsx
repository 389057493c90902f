import clsx from 'clsx';
import type { ReactNode } from 'react';

interface PlanRegionProps {
  readonly isLoading: boolean;
  readonly className?: string;
  readonly children: ReactNode;
}

const LOADING_BAR =
  'before:absolute before:inset-x-0 before:-top-2 before:h-0.5 before:animate-pulse-soft before:rounded-full before:bg-accent';

/** A live region for a plan. A bar above it shows that the next plan is loading, so the text keeps its contrast. */
export function PlanRegion({ isLoading, className, children }: PlanRegionProps) {
  return (
    <div
      aria-live="polite"
      aria-busy={isLoading}
      className={clsx('relative', className, isLoading && LOADING_BAR)}
    >
      {children}
    </div>
  );
}
