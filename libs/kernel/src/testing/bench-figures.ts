/** One row of the table that benchmarks print: a measurement, and what another system took for the same work. */
export interface BenchFigure {
  readonly work: string;
  /** Of rates (`/s`) the more the better, of all others the less. */
  readonly unit: 's' | 'ms' | 'us' | '%' | 'MB' | 'KB' | '/s' | 'Gbit/s';
  readonly value: number;
  /** Measured in the same run. */
  readonly peer?: { readonly name: string; readonly value: number };
  /** What is aimed for: `8x` of the peer, or a figure. */
  readonly goal?: string;
}

/** The middle value; of an even number the mean of the two in the middle. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.slice(Math.ceil(sorted.length / 2) - 1, Math.floor(sorted.length / 2) + 1);
  return middle.reduce((sum, value) => sum + value, 0) / middle.length;
}

/** How many times better than the peer; undefined where there is none. */
export function timesBetter({ unit, value, peer }: BenchFigure): number | undefined {
  if (peer === undefined) {
    return undefined;
  }
  return unit.endsWith('/s') ? value / peer.value : peer.value / value;
}

function inWords(value: number, unit: string): string {
  const digits = value >= 100 ? 0 : value >= 10 ? 1 : 2;
  return `${value.toFixed(digits)}${unit.startsWith('/') ? '' : ' '}${unit}`;
}

/** The rows as a table in Markdown, which a terminal shows as well. */
export function figureTable(figures: readonly BenchFigure[]): string {
  const head = ['Work', 'Skep', 'Peer', 'Times better', 'Goal'];
  const rows = figures.map((figure): readonly string[] => {
    const { work, unit, value, peer, goal } = figure;
    const times = timesBetter(figure);
    return [
      work,
      inWords(value, unit),
      peer === undefined ? '' : `${peer.name}: ${inWords(peer.value, unit)}`,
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
