'use client';

import { useCallback, useRef, useSyncExternalStore } from 'react';
import { useTranslations } from 'use-intl';

import { useTaskHeadline } from '../../components/cluster/use-explanations.ts';
import { useLive } from '../../live/live.tsx';
import type { TaskRow } from '../../live/rows.ts';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { groupUnplaced, isUnplaced, reuseIfEqual } from './layout.ts';
import { TileGrid } from './tile-grid.tsx';
import { tilesOf, type MapView } from './tiles.ts';

const NONE: readonly TaskRow[] = [];
const TILES_MAX = 120;

/**
 * Returns the unscheduled tasks. No index covers them, so it scans all tasks, but re-renders only if the result
 * changes.
 */
function useUnplaced(): readonly TaskRow[] {
  const { store } = useLive();
  const last = useRef(NONE);
  const subscribe = useCallback((listener: () => void) => store.subscribe('tasks', listener), [store]);
  const read = useCallback(() => {
    const tasks = store.list('tasks') as readonly unknown[] as readonly TaskRow[];
    last.current = reuseIfEqual(
      last.current,
      tasks.filter((task) => isUnplaced(task)),
    );
    return last.current;
  }, [store]);
  return useSyncExternalStore(subscribe, read, read);
}

export function UnplacedTray({ view, isNamed }: { readonly view: MapView; readonly isNamed: boolean }) {
  const t = useTranslations('map');
  const reasonOf = useTaskHeadline();
  const groups = groupUnplaced(useUnplaced(), reasonOf);
  return groups.length === 0 ? null : (
    <section
      aria-labelledby="map-unplaced"
      className="tinted tone-warn mx-4 mb-4 rounded-md border px-3 py-2.5 sm:mx-6"
    >
      <h2 id="map-unplaced" className="flex items-center gap-2 font-semibold">
        <StateGlyph glyph="attention" family="warn" />
        {t('unplaced', { count: groups.reduce((sum, { tasks }) => sum + tasks.length, 0) })}
      </h2>
      <ul className="mt-1 space-y-2">
        {groups.map(({ reason, tasks }) => (
          <li key={reason}>
            <TileGrid
              label={reason}
              isNamed={isNamed}
              tiles={tilesOf(tasks, undefined, view).slice(0, TILES_MAX)}
              head={() => <p>{t('unplacedBy', { count: tasks.length, reason })}</p>}
            />
          </li>
        ))}
      </ul>
    </section>
  );
}
