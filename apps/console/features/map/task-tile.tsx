import clsx from 'clsx';
import { memo } from 'react';

import { routes } from '../../navigation/routes.ts';
import { seriesStyle } from '../../ui/charts/series.tsx';
import { FAMILY_TEXT, StateGlyph } from '../../ui/status/state-glyph.tsx';
import { isSameTile, type Step, type Tile } from './tiles.ts';

/** From hardly anything to a lot, in one colour. */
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
  // What is broken is the only full colour on the page: the eye finds it first.
  return family === 'bad' ? 'bg-bad text-bg' : `${FAMILY_TEXT[family]} bg-current/15`;
}

interface TaskTileProps {
  readonly tile: Tile;
  /** Whether Tab stops here: at one tile of each node. */
  readonly isStop: boolean;
}

/**
 * One task as a link of 24 px, the least that a finger or a shaky hand can hit. What happens when it is pointed at or
 * pressed is the map's (`pointing.tsx`): a thousand tiles have no listeners of their own.
 */
export const TaskTile = memo(
  function TaskTile({ tile, isStop }: TaskTileProps) {
    return (
      <a
        href={routes.task({ id: tile.id })}
        data-task={tile.id}
        data-service={tile.serviceId}
        data-dim={tile.isDim || undefined}
        tabIndex={isStop ? 0 : -1}
        aria-label={`${tile.name}, ${tile.word}`}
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
  (a, b) => a.isStop === b.isStop && isSameTile(a.tile, b.tile),
);
