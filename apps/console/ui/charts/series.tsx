import type { CSSProperties } from 'react';

/** Hues ordered so that neighbouring series are easy to distinguish. */
export const HUES = [205, 88, 330, 145, 265, 40, 185, 300, 110, 15, 235, 60] as const;

/** Returns the colour of the nth series, for the `series` utility. */
export function seriesStyle(index: number): CSSProperties {
  return { '--hue': HUES[index % HUES.length] } as CSSProperties;
}

const PATTERNS = ['solid', 'dashed', 'dotted', 'double'] as const;

/** Returns the border style of the nth series, a second cue besides colour. */
export function seriesPattern(index: number): (typeof PATTERNS)[number] {
  return PATTERNS[Math.floor(index / 3) % PATTERNS.length] ?? 'solid';
}
