import clsx from 'clsx';
import { memo } from 'react';

import { seriesStyle } from '../../ui/charts/series.tsx';
import { FAMILY_TEXT, StateGlyph } from '../../ui/status/state-glyph.tsx';
import { isSameTile, type Step, type Tile } from './tiles.ts';

/** Single-hue scale from low to high. */
export const STEP_FILL: Readonly<Record<Step, string>> = {
  0: 'bg-accent/10 text-text',
  1: 'bg-accent/25 text-text',
  2: 'bg-accent/45 text-text',
  3: 'bg-accent/70 text-text',
  4: 'bg-accent text-on-accent',
};

function fillOf({ family, series, step, isDim }: Tile): string {
  // Colours instead of opacity, whose change makes the browser lay out and repaint every tile as a separate layer.
  if (isDim) {
    return `${FAMILY_TEXT[family]} bg-current/5 [&>svg]:text-current/25`;
  }
  if (series !== undefined) {
    return 'series bg-current/25';
  }
  if (step !== undefined) {
    return STEP_FILL[step];
  }
  // Only failures get a solid fill, so that they stand out.
  return family === 'bad' ? 'bg-bad text-bg' : `${FAMILY_TEXT[family]} bg-current/15`;
}

interface TaskTileProps {
  readonly tile: Tile;
  readonly isNamed: boolean;
  /** Roving tabindex: one tile per node is a tab stop. */
  readonly isTabStop: boolean;
}

/**
 * Shows a task as a link with its name, or as a square of 24 px, the minimum target size.
 * It has no listeners, because a map can have thousands of tiles. `TileInteractions` handles its events.
 */
export const TaskTile = memo(
  function TaskTile({ tile, isNamed, isTabStop }: TaskTileProps) {
    const swatch = (
      <span
        className={clsx(
          'grid size-5 shrink-0 place-items-center rounded-[3px]',
          fillOf(tile),
          !tile.isDim && '[&>svg]:text-current',
        )}
        style={tile.series === undefined ? undefined : seriesStyle(tile.series)}
      >
        <StateGlyph glyph={tile.glyph} family={tile.family} size={11} />
      </span>
    );
    return (
      <a
        href={tile.href}
        data-task={tile.id}
        data-service={tile.serviceId}
        data-dim={tile.isDim || undefined}
        tabIndex={isTabStop ? 0 : -1}
        aria-label={`${tile.name}, ${tile.stateLabel}`}
        className={clsx(
          'grid rounded-sm focus-visible:outline-offset-[-1px]',
          isNamed ? 'grid-cols-1' : 'size-6 place-items-center',
        )}
      >
        {isNamed ? (
          <span
            className={clsx(
              'flex items-center gap-2 rounded-sm border bg-surface px-1.5 py-1',
              tile.family === 'bad' && !tile.isDim ? 'border-bad/60' : 'border-line',
            )}
          >
            {swatch}
            <span className="min-w-0 text-xs">
              <span className={clsx('block wrap-anywhere', tile.isDim ? 'text-muted' : 'font-medium')}>
                {tile.name}
              </span>{' '}
              <span className="block truncate text-muted">{tile.stateLabel}</span>
            </span>
          </span>
        ) : (
          swatch
        )}
      </a>
    );
  },
  (a, b) => a.isTabStop === b.isTabStop && a.isNamed === b.isNamed && isSameTile(a.tile, b.tile),
);
