import clsx from 'clsx';
import { memo } from 'react';

import { routes } from '../../navigation/routes.ts';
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

function fillOf({ family, series, step }: Tile): string {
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
  /** Roving tabindex: one tile per node is a tab stop. */
  readonly isTabStop: boolean;
}

/**
 * Shows a task as a link of 24 px, the minimum target size.
 * It has no listeners, because a map can have thousands of tiles. `TileInteractions` handles its events.
 */
export const TaskTile = memo(
  function TaskTile({ tile, isTabStop }: TaskTileProps) {
    return (
      <a
        href={routes.task({ id: tile.id })}
        data-task={tile.id}
        data-service={tile.serviceId}
        data-dim={tile.isDim || undefined}
        tabIndex={isTabStop ? 0 : -1}
        aria-label={`${tile.name}, ${tile.stateLabel}`}
        className="grid size-6 place-items-center rounded-sm focus-visible:outline-offset-[-1px] data-dim:opacity-25"
      >
        <span
          className={clsx('grid size-5 place-items-center rounded-[3px] [&>svg]:text-current', fillOf(tile))}
          style={tile.series === undefined ? undefined : seriesStyle(tile.series)}
        >
          <StateGlyph glyph={tile.glyph} family={tile.family} size={11} />
        </span>
      </a>
    );
  },
  (a, b) => a.isTabStop === b.isTabStop && isSameTile(a.tile, b.tile),
);
