'use client';

import { useRef, useState, type KeyboardEvent, type ReactNode } from 'react';

import { nextFocusIndex } from './layout.ts';
import { TaskTile } from './task-tile.tsx';
import type { Tile } from './tiles.ts';

/** Counts the tiles in the first row. */
function columnsOf(tiles: readonly HTMLElement[]): number {
  const next = tiles.findIndex((tile) => tile.offsetTop !== tiles[0]?.offsetTop);
  return next < 0 ? Math.max(1, tiles.length) : next;
}

interface TileGridProps {
  readonly label: string;
  readonly tiles: readonly Tile[];
  /** Shows the name and state of each task. */
  readonly isNamed: boolean;
  /** Content above the tiles. The arrow keys also reach a link with `data-head` in it. */
  readonly head: (isTabStop: boolean) => ReactNode;
  /** Content after the last tile. */
  readonly foot?: ReactNode;
}

/** Grid of tiles with a single tab stop and arrow key navigation. */
export function TileGrid({ label, tiles, isNamed, head, foot }: TileGridProps) {
  const gridRef = useRef<HTMLDivElement>(null);
  const [active, setActive] = useState<string>();
  const tabStop = tiles.some(({ id }) => id === active) ? active : tiles[0]?.id;

  const onKey = (event: KeyboardEvent<HTMLDivElement>) => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.shiftKey) {
      return;
    }
    const links = [...(gridRef.current?.querySelectorAll<HTMLElement>('[data-task]') ?? [])];
    const at = links.indexOf(event.target as HTMLElement);
    const next = nextFocusIndex(event.key, at, { count: links.length, columns: columnsOf(links) });
    if (next === undefined) {
      return;
    }
    event.preventDefault();
    const target = next < 0 ? gridRef.current?.querySelector<HTMLElement>('[data-head]') : links[next];
    target?.focus();
    target?.scrollIntoView({ block: 'nearest' });
  };

  return (
    <div
      ref={gridRef}
      onKeyDown={onKey}
      onFocus={({ target }) => {
        setActive(target.dataset['task']);
      }}
    >
      {head(tabStop === undefined)}
      <div
        role="group"
        aria-label={label}
        className={
          isNamed
            ? 'mt-3 grid min-h-6 grid-cols-[repeat(auto-fill,minmax(160px,1fr))] gap-1.5'
            : 'no-pulse -mx-0.5 mt-2 flex min-h-6 flex-wrap'
        }
      >
        {tiles.map((tile) => (
          <TaskTile key={tile.id} tile={tile} isNamed={isNamed} isTabStop={tile.id === tabStop} />
        ))}
        {foot}
      </div>
    </div>
  );
}
