/** One line of two texts side by side: in both, or in one of them. Numbers count from 1. */
export interface DiffLine {
  readonly op: 'same' | 'added' | 'removed';
  readonly text: string;
  /** Its number in the text before, where it is there. */
  readonly before?: number;
  /** Its number in the text after, where it is there. */
  readonly after?: number;
}

/** Lines that stand next to each other; `isQuiet`: all of them are in both texts, and far from any change. */
export interface DiffPart {
  readonly isQuiet: boolean;
  readonly lines: readonly DiffLine[];
}

/** Texts that differ in more lines than this are told as one that goes and one that comes. */
const CHANGES_MAX = 1_500;

function linesOf(text: string): readonly string[] {
  const lines = text.split('\n');
  return lines.at(-1) === '' ? lines.slice(0, -1) : lines;
}

/** The fewest lines that go and come between two texts; what goes stands before what comes in its place. */
export function lineDiff(before: string, after: string): readonly DiffLine[] {
  const [a, b] = [linesOf(before), linesOf(after)];
  let start = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) {
    start += 1;
  }
  let tail = 0;
  while (tail < Math.min(a.length, b.length) - start && a[a.length - 1 - tail] === b[b.length - 1 - tail]) {
    tail += 1;
  }
  const kept = keptPairs(a.slice(start, a.length - tail), b.slice(start, b.length - tail));
  const pairs = [
    ...Array.from({ length: start }, (_, at) => [at, at] as const),
    ...kept.map(([x, y]) => [x + start, y + start] as const),
    ...Array.from({ length: tail }, (_, at) => [a.length - tail + at, b.length - tail + at] as const),
    [a.length, b.length] as const,
  ];
  const found: DiffLine[] = [];
  let [x, y] = [0, 0];
  for (const [nextX, nextY] of pairs) {
    for (; x < nextX; x += 1) {
      found.push({ op: 'removed', text: a[x] ?? '', before: x + 1 });
    }
    for (; y < nextY; y += 1) {
      found.push({ op: 'added', text: b[y] ?? '', after: y + 1 });
    }
    if (x < a.length && y < b.length) {
      found.push({ op: 'same', text: a[x] ?? '', before: x + 1, after: y + 1 });
      x += 1;
      y += 1;
    }
  }
  return found;
}

/** The most lines that both have, in order, as pairs of places (E. Myers, "An O(ND) difference algorithm", 1986). */
function keptPairs(a: readonly string[], b: readonly string[]): readonly (readonly [number, number])[] {
  /**
   * By the number of changes: how far along `a` each diagonal `x - y` gets with them. With `n` changes the diagonals are
   * `-n`, `-n + 2` … `n`, so that entry `at` is of diagonal `2 * at - n`.
   */
  const reached: Int32Array[] = [];
  for (let changes = 0; changes <= CHANGES_MAX; changes += 1) {
    const row = new Int32Array(changes + 1);
    for (let at = 0; at <= changes; at += 1) {
      const diagonal = 2 * at - changes;
      let { x } = entryOf(reached[changes - 1], at);
      while (x < a.length && x - diagonal < b.length && a[x] === b[x - diagonal]) {
        x += 1;
      }
      row[at] = x;
      if (x >= a.length && x - diagonal >= b.length) {
        return wayBack([...reached, row], at);
      }
    }
    reached.push(row);
  }
  return [];
}

/** Where a diagonal is entered, with one change more: by a line of `b` that comes, or by one of `a` that goes. */
function entryOf(last: Int32Array | undefined, at: number): { readonly x: number; readonly from: number } {
  if (last === undefined) {
    return { x: 0, from: 0 };
  }
  const left = last[at - 1] ?? -1;
  const above = last[at] ?? -1;
  return left < above ? { x: above, from: at } : { x: left + 1, from: at - 1 };
}

function wayBack(reached: readonly Int32Array[], end: number): readonly (readonly [number, number])[] {
  const pairs: (readonly [number, number])[] = [];
  let at = end;
  for (let changes = reached.length - 1; changes >= 0; changes -= 1) {
    const entry = entryOf(reached[changes - 1], at);
    for (let x = (reached[changes]?.[at] ?? 0) - 1; x >= entry.x; x -= 1) {
      pairs.push([x, x - (2 * at - changes)]);
    }
    at = entry.from;
  }
  return pairs.toReversed();
}

/** Lines in parts: those within `near` lines of a change, and the quiet ones between them. */
export function diffParts(lines: readonly DiffLine[], near = 3): readonly DiffPart[] {
  const isNear = new Uint8Array(lines.length);
  lines.forEach(({ op }, at) => {
    if (op !== 'same') {
      isNear.fill(1, Math.max(0, at - near), at + near + 1);
    }
  });
  const parts: { isQuiet: boolean; lines: DiffLine[] }[] = [];
  lines.forEach((line, at) => {
    const isQuiet = isNear[at] === 0;
    const part = parts.at(-1);
    if (part?.isQuiet === isQuiet) {
      part.lines.push(line);
    } else {
      parts.push({ isQuiet, lines: [line] });
    }
  });
  // One line takes as much room as the words that would stand in its place.
  return parts.map((part) => (part.lines.length === 1 ? { ...part, isQuiet: false } : part));
}
