/** One row of a benchmark table: a measurement, and the result of another system for the same workload. */
export interface BenchFigure {
  readonly work: string;
  /** Higher is better for rates (`/s`), lower for all other units. */
  readonly unit: 's' | 'ms' | 'us' | '%' | 'MB' | 'KB' | '/s' | 'Gbit/s' | 'MB/s';
  readonly value: number;
  /** Measured in the same run. */
  readonly peer?: { readonly name: string; readonly value: number };
  /** The target: a ratio to the peer such as `8x`, or an absolute value. */
  readonly goal?: string;
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.slice(Math.ceil(sorted.length / 2) - 1, Math.floor(sorted.length / 2) + 1);
  return middle.reduce((sum, value) => sum + value, 0) / middle.length;
}

/** Returns the improvement factor over the peer, or undefined without a peer. */
export function timesBetter({ unit, value, peer }: BenchFigure): number | undefined {
  if (peer === undefined) {
    return undefined;
  }
  return unit.endsWith('/s') ? value / peer.value : peer.value / value;
}

function formatValue(value: number, unit: string): string {
  const digits = value >= 100 ? 0 : value >= 10 ? 1 : 2;
  return `${value.toFixed(digits)}${unit.startsWith('/') ? '' : ' '}${unit}`;
}

/** Formats the rows as an aligned Markdown table. */
export function figureTable(figures: readonly BenchFigure[]): string {
  const head = ['Work', 'Skep', 'Peer', 'Times better', 'Goal'];
  const rows = figures.map((figure): readonly string[] => {
    const { work, unit, value, peer, goal } = figure;
    const times = timesBetter(figure);
    return [
      work,
      formatValue(value, unit),
      peer === undefined ? '' : `${peer.name}: ${formatValue(peer.value, unit)}`,
      times === undefined ? '' : `${times.toFixed(times < 10 ? 2 : 1)}x`,
      goal ?? '',
    ];
  });
  const widths = head.map((title, at) =>
    Math.max(title.length, ...rows.map((cells) => cells[at]?.length ?? 0)),
  );
  const line = (cells: readonly string[], fill = ' '): string =>
    `| ${cells.map((cell, at) => cell.padEnd(widths[at] ?? 0, fill)).join(' | ')} |`;
  return [
    line(head),
    line(
      head.map(() => ''),
      '-',
    ),
    ...rows.map((cells) => line(cells)),
  ].join('\n');
}
