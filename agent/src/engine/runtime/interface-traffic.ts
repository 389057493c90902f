/** Cumulative byte counters of network interfaces. */
interface Traffic {
  readonly receivedBytesTotal: number;
  readonly sentBytesTotal: number;
}

/** Sums the selected interfaces in the content of `/proc/<pid>/net/dev`. Returns undefined if none match. */
export function sumTraffic(text: string, isCounted: (name: string) => boolean): Traffic | undefined {
  const rows = [...text.matchAll(/^\s*([^\s:]+):\s*(\d+)(?:\s+\d+){7}\s+(\d+)/gm)].filter(([, name = '']) =>
    isCounted(name),
  );
  const total = (column: 2 | 3): number => rows.reduce((sum, row) => sum + Number(row[column]), 0);
  return rows.length === 0 ? undefined : { receivedBytesTotal: total(2), sentBytesTotal: total(3) };
}
