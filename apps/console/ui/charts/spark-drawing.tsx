import { firstKnownStep, sparkPaths, sparkTop } from './spark-path.ts';

export interface SparklineProps {
  /** Oldest first. Null is a gap. */
  readonly values: readonly (number | null)[] | undefined;
  /** The top of the scale, such as the capacity or the maximum of neighbouring sparklines. */
  readonly top?: number | undefined;
  /** The first step that is drawn. Default: the first with a value, so that a short history fills the width. */
  readonly from?: number;
}

export function SparkDrawing({ values = [], top, from }: SparklineProps) {
  const shown = values.slice(from ?? firstKnownStep([values]));
  const { width, line, area, gaps } = sparkPaths(shown, sparkTop(shown, top));
  return (
    <svg
      aria-hidden="true"
      viewBox={`0 0 ${String(width)} 1`}
      preserveAspectRatio="none"
      className="size-full overflow-visible text-accent"
    >
      <path d={gaps} className="fill-muted/15" />
      <path d={area} fill="currentColor" fillOpacity={0.12} />
      <path
        d={line}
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
