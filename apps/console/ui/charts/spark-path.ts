type Values = readonly (number | null)[];

/**
 * How high a small line can go. One that is part of a whole tells how full that is; any other tells only how it moves,
 * and keeps room above its highest value: else all that is steady lies on the upper edge.
 */
export function sparkTop(values: Values, whole: number | undefined): number {
  return whole ?? Math.max(0, ...values.map((value) => value ?? 0)) * 1.5;
}

/** The way of a small line through a box that is one step wide for each value and 1 high; null is a gap. */
export function sparkPath(values: Values, top: number): string {
  let isDown = false;
  return values
    .map((value, at) => {
      const wasDown = isDown;
      isDown = value !== null;
      const place = `${String(at)} ${(1 - Math.min(1, (value ?? 0) / (top || 1))).toFixed(2)}`;
      // A line of no length is a point, for a value between two gaps.
      return value === null ? '' : wasDown ? `L${place}` : `M${place}h0`;
    })
    .join('');
}
