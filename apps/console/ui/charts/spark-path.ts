type Values = readonly (number | null)[];

/**
 * Returns the top of a sparkline's scale: `max` if given, otherwise 1.5 times the largest value, so that a steady line
 * is not at the upper edge.
 */
export function sparkTop(values: Values, max: number | undefined): number {
  return max ?? Math.max(0, ...values.map((value) => value ?? 0)) * 1.5;
}

/** Returns the SVG path of a sparkline in a box that is one unit wide per value and one unit high. Null is a gap. */
export function sparkPath(values: Values, top: number): string {
  let isPenDown = false;
  return values
    .map((value, at) => {
      const wasPenDown = isPenDown;
      isPenDown = value !== null;
      const point = `${String(at)} ${(1 - Math.min(1, (value ?? 0) / (top || 1))).toFixed(2)}`;
      // A zero-length segment draws a value between two gaps as a dot.
      return value === null ? '' : wasPenDown ? `L${point}` : `M${point}h0`;
    })
    .join('');
}
