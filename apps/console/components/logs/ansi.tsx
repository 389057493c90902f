import Anser from 'anser';
import clsx from 'clsx';
import type { ReactNode } from 'react';

/** Maps ANSI colours to theme classes that are readable in both themes. */
const COLOURS: Readonly<Record<string, string>> = {
  'ansi-red': 'text-bad',
  'ansi-bright-red': 'text-bad',
  'ansi-green': 'text-ok',
  'ansi-bright-green': 'text-ok',
  'ansi-yellow': 'text-warn',
  'ansi-bright-yellow': 'text-warn',
  'ansi-blue': 'text-go',
  'ansi-bright-blue': 'text-go',
  'ansi-cyan': 'text-accent',
  'ansi-bright-cyan': 'text-accent',
  'ansi-magenta': 'text-go',
  'ansi-bright-magenta': 'text-go',
  'ansi-black': 'text-muted',
  'ansi-bright-black': 'text-muted',
};

/** Highlights the matches in `text`, which starts at `offset` in the line. */
function highlight(text: string, offset: number, marks: readonly number[]): ReactNode {
  const pieces: ReactNode[] = [];
  let at = 0;
  for (let mark = 0; mark < marks.length; mark += 2) {
    const from = Math.max(at, (marks[mark] ?? 0) - offset);
    const to = Math.min(text.length, (marks[mark + 1] ?? 0) - offset);
    if (to > from) {
      pieces.push(
        text.slice(at, from),
        <mark key={from} className="rounded-[2px] bg-warn/35 text-current">
          {text.slice(from, to)}
        </mark>,
      );
      at = to;
    }
  }
  return pieces.length === 0 ? text : [...pieces, text.slice(at)];
}

interface AnsiProps {
  readonly text: string;
  /** Start and end offsets of each match, in the text without escape sequences. */
  readonly marks?: readonly number[] | undefined;
}

/** Renders text with ANSI escape sequences as styled spans, never as raw HTML. */
export function Ansi({ text, marks = [] }: AnsiProps): ReactNode {
  if (!text.includes('\u001b')) {
    return highlight(text, 0, marks);
  }
  let offset = 0;
  return Anser.ansiToJson(text, { use_classes: true, remove_empty: true }).map((part, index) => {
    const classes = clsx(
      COLOURS[part.fg],
      part.decorations.includes('bold') && 'font-bold',
      part.decorations.includes('underline') && 'underline',
      part.decorations.includes('dim') && 'text-muted',
    );
    const content = highlight(part.content, offset, marks);
    offset += part.content.length;
    return (
      <span key={index} className={classes}>
        {content}
      </span>
    );
  });
}
