import { diffArrays } from 'diff';

/** One line of a diff. Line numbers start at 1. */
export interface DiffLine {
  readonly op: 'same' | 'added' | 'removed';
  readonly text: string;
  /** The line number in the old text. Absent for an added line. */
  readonly before?: number;
  /** The line number in the new text. Absent for a removed line. */
  readonly after?: number;
}

/** A run of consecutive lines. A collapsed run is unchanged and far from any change. */
export interface DiffPart {
  readonly isQuiet: boolean;
  readonly lines: readonly DiffLine[];
}

/** With more changed lines than this, the diff shows one removed block and one added block. */
const CHANGES_MAX = 1_500;

function linesOf(text: string): readonly string[] {
  const lines = text.split('\n');
  return lines.at(-1) === '' ? lines.slice(0, -1) : lines;
}

/** Returns a minimal line diff. Removed lines come before the lines that replace them. */
export function lineDiff(before: string, after: string): readonly DiffLine[] {
  const [a, b] = [linesOf(before), linesOf(after)];
  const changes = diffArrays([...a], [...b], { maxEditLength: CHANGES_MAX }) ?? replaceMiddle(a, b);
  let [x, y] = [0, 0];
  return changes.flatMap(({ added, removed, value }) =>
    value.map((text): DiffLine => {
      x += added ? 0 : 1;
      y += removed ? 0 : 1;
      if (added) {
        return { op: 'added', text, after: y };
      }
      return removed ? { op: 'removed', text, before: x } : { op: 'same', text, before: x, after: y };
    }),
  );
}

/** Keeps the common first and last lines, and replaces everything between them. */
function replaceMiddle(a: readonly string[], b: readonly string[]) {
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  while (head < shorter && a[head] === b[head]) {
    head += 1;
  }
  let tail = 0;
  while (tail < shorter - head && a.at(-1 - tail) === b.at(-1 - tail)) {
    tail += 1;
  }
  return [
    { added: false, removed: false, value: a.slice(0, head) },
    { added: false, removed: true, value: a.slice(head, a.length - tail) },
    { added: true, removed: false, value: b.slice(head, b.length - tail) },
    { added: false, removed: false, value: a.slice(a.length - tail) },
  ];
}

/** Splits a diff into hunks with `near` lines of context, and the unchanged runs between them. */
export function diffParts(lines: readonly DiffLine[], context = 3): readonly DiffPart[] {
  const isNear = new Uint8Array(lines.length);
  lines.forEach(({ op }, at) => {
    if (op !== 'same') {
      isNear.fill(1, Math.max(0, at - context), at + context + 1);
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
  // Collapsing a single line saves no space, because its placeholder is also one line.
  return parts.map((part) => (part.lines.length === 1 ? { ...part, isQuiet: false } : part));
}
