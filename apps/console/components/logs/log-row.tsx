'use client';

import clsx from 'clsx';
import type { KeyboardEvent, MouseEvent } from 'react';

import type { LogLevel } from '@skep/model/log-search';

import { lineKey } from '../../logs/line-key.ts';
import type { LogLine } from '../../logs/ring.ts';
import { isoTime, millisecondsOf } from '../../logs/time.ts';
import { seriesStyle } from '../../ui/charts/series.tsx';
import { Ansi } from './ansi.tsx';

export const LEVEL_TEXT: Readonly<Record<LogLevel, string>> = {
  E: 'text-bad font-bold',
  W: 'text-warn font-bold',
  I: 'text-muted',
  D: 'text-off',
};

export interface LineLinks {
  /** The key of the line whose context is shown. */
  readonly linked: string | undefined;
  readonly hrefOf: ((key: string) => string) | undefined;
  /** Replaces the browser's navigation. */
  readonly onOpen: ((href: string) => void) | undefined;
}

interface RowProps {
  readonly line: LogLine;
  readonly clock: (atMs: number) => string;
  readonly name: string;
  readonly colour: number;
  readonly isWrapped: boolean;
  /** This is the linked line, or the lines above it were added by "Load older". */
  readonly isBoundary: boolean;
  readonly links: LineLinks;
  readonly linkTitle: string;
  /** Tab reaches the link of one row, and the arrow keys reach the others. */
  readonly isTabStop: boolean;
}

function focusNeighbour(event: KeyboardEvent): void {
  if (event.key === 'ArrowUp' || event.key === 'ArrowDown') {
    const row = event.currentTarget.parentElement;
    (event.key === 'ArrowUp' ? row?.previousElementSibling : row?.nextElementSibling)
      ?.querySelector('a')
      ?.focus();
    event.preventDefault();
  }
}

/** Shows one line. Its time links to its context. */
export function LogRow({ line, clock, name, colour, isWrapped, isBoundary, links, ...link }: RowProps) {
  const ms = millisecondsOf(line.tsNs);
  const key = lineKey(line);
  const href = links.hrefOf?.(key);
  const isLinked = key === links.linked;
  const open = (event: MouseEvent) => {
    if (
      href !== undefined &&
      links.onOpen !== undefined &&
      !event.ctrlKey &&
      !event.metaKey &&
      !event.shiftKey
    ) {
      event.preventDefault();
      links.onOpen(href);
    }
  };
  return (
    <div
      data-boundary={isBoundary ? '' : undefined}
      className={clsx(
        'flex gap-2 px-4 font-mono text-xs leading-5 hover:bg-surface sm:px-6',
        isWrapped ? 'max-sm:flex-wrap max-sm:gap-y-0' : 'h-5 whitespace-pre',
        line.level === 'E' && 'bg-bad/10',
        isLinked ? 'ring-1 ring-accent ring-inset' : isBoundary && 'border-t border-dashed border-accent',
      )}
    >
      <a
        href={href}
        title={href && link.linkTitle}
        aria-current={isLinked ? 'location' : undefined}
        tabIndex={link.isTabStop ? 0 : -1}
        draggable={false}
        onClick={open}
        onKeyDown={focusNeighbour}
        className="shrink-0 self-start text-muted underline decoration-line underline-offset-2 select-none hover:text-accent hover:decoration-current"
      >
        <time dateTime={isoTime(line.tsNs)}>{`${clock(ms)}.${String(ms % 1000).padStart(3, '0')}`}</time>
      </a>
      <span className={clsx('w-2 shrink-0', LEVEL_TEXT[line.level ?? 'I'])}>{line.level ?? ' '}</span>
      <span
        title={name}
        className="series shrink-0 truncate max-sm:max-w-48 sm:w-(--name)"
        style={seriesStyle(colour)}
      >
        {name}
      </span>
      <span
        className={clsx(
          'min-w-0',
          isWrapped ? 'break-words whitespace-pre-wrap max-sm:basis-full' : 'whitespace-pre',
        )}
      >
        <Ansi text={line.text} marks={line.marks} />
      </span>
    </div>
  );
}
