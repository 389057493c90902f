'use client';

import { useDeferredValue, useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { occupiesNode } from '@skep/reasons';

import { useNodeUsage } from '../../api/use-usage.ts';
import { useIsLoaded, useLive, useRows, useThrottledTasks } from '../../live/live.tsx';
import type { NodeRow, TaskRow } from '../../live/rows.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { useQueryState } from '../../ui/browser/query-state.ts';
import { Select } from '../../ui/controls/field.tsx';
import { ViewSwitch } from '../../ui/controls/view-switch.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { Page } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { FilterBox } from '../../ui/lists/filter-box.tsx';
import { useAppliedFilter } from '../../ui/lists/use-applied-filter.ts';
import { Toolbar } from '../../ui/table/data-table.tsx';
import { countTasks, groupNodes, groupingsOf, hasFewTasks } from './layout.ts';
import { Legend } from './legend.tsx';
import { NodeCard } from './node-card.tsx';
import { TileInteractions } from './tile-interactions.tsx';
import { COLOURS, matchesView, isColourBy, type MapView } from './tiles.ts';
import { UnplacedTray } from './unplaced-tray.tsx';
import { useMapView } from './use-map-view.ts';

const MapTable = lazyNamed(async () => (await import('./map-table.tsx')).MapTable);

/** The cards of a group that fill a screen. The others render after the first paint. */
const FIRST_CARDS = 16;

/** Page that shows the tasks of each node as tiles or as a table. */
export function MapScreen() {
  const t = useTranslations('map');
  const isLoaded = useIsLoaded();
  const [view, setView] = useQueryState('view', 'tiles');
  return (
    <Page
      title={t('title')}
      actions={
        <ViewSwitch
          label={t('view')}
          value={view}
          options={[
            { value: 'tiles', label: t('tiles') },
            { value: 'table', label: t('table') },
          ]}
          onChange={setView}
        />
      }
    >
      {!isLoaded ? (
        <Loading />
      ) : view === 'table' ? (
        <LazyBoundary fallback={<Loading />}>
          <MapTable />
        </LazyBoundary>
      ) : (
        <Tiles />
      )}
    </Page>
  );
}

function Tiles() {
  const t = useTranslations('map');
  const nodes = useRows('nodes');
  const isNamed = hasFewTasks(
    useRows('services').map(({ spec }) => spec.mode),
    nodes.length,
  );
  const usage = useNodeUsage();
  const [filter, setFilter] = useQueryState('q');
  const [colour, setColour] = useQueryState('colour', 'state');
  const [group, setGroup] = useQueryState('group', 'role');
  const by = isColourBy(colour) ? colour : 'state';
  const view = useMapView(by, useAppliedFilter(filter));
  const groupings = useMemo(() => groupingsOf(nodes), [nodes]);
  const grouping = groupings.includes(group) ? group : 'role';
  const groups = useMemo(() => groupNodes(nodes, grouping), [nodes, grouping]);
  const cardsMax = useDeferredValue(Infinity, FIRST_CARDS);
  useShortcuts({ v: () => setColour(COLOURS[(COLOURS.indexOf(by) + 1) % COLOURS.length] ?? 'state') });
  const nameOf = (key: string | undefined) =>
    key === undefined
      ? t('without', { label: grouping.replace('label.', '') })
      : grouping === 'role'
        ? t(`roles.${key as NodeRow['spec']['role']}`)
        : key;
  return (
    <TileInteractions onFilter={setFilter}>
      <Toolbar>
        <FilterBox value={filter} onChange={setFilter} label={t('filter')} example={t('filterHint')} />
        <TaskCount view={view} nodes={nodes.length} />
        <span className="flex flex-1 flex-wrap items-center gap-2 sm:justify-end">
          {groupings.length > 1 ? (
            <Select
              aria-label={t('groupBy')}
              value={grouping}
              onChange={(event) => {
                setGroup(event.target.value);
              }}
              className="w-auto!"
            >
              {groupings.map((each) => (
                <option key={each} value={each}>
                  {each === 'role' ? t('byRole') : t('byLabel', { label: each.replace('label.', '') })}
                </option>
              ))}
            </Select>
          ) : null}
          <ViewSwitch
            label={t('colourBy')}
            value={by}
            options={COLOURS.map((value) => ({ value, label: t(`colours.${value}`) }))}
            onChange={setColour}
          />
        </span>
      </Toolbar>
      <Legend by={by} />
      <UnplacedTray view={view} isNamed={isNamed} />
      {groups.map(({ key, nodes: members }) => (
        <section key={key ?? ''} aria-label={nameOf(key)} className="px-4 pb-5 sm:px-6">
          <h2 className="pb-2 font-semibold">
            {nameOf(key)} <span className="font-normal text-muted figures">{members.length}</span>
          </h2>
          <ul
            className={
              isNamed
                ? 'grid grid-cols-[repeat(auto-fit,minmax(min(100%,360px),1fr))] gap-3'
                : 'grid grid-cols-[repeat(auto-fill,minmax(min(100%,252px),1fr))] gap-2'
            }
          >
            {members.slice(0, cardsMax).map((node) => (
              <NodeCard
                key={node.id}
                node={node}
                usage={usage.of(node.id)?.usage}
                view={view}
                isNamed={isNamed}
              />
            ))}
          </ul>
        </section>
      ))}
    </TileInteractions>
  );
}

/** Returns a filter predicate that caches its result until the task or its node changes. */
function memoizedFilter(view: MapView): (task: TaskRow, node: NodeRow | undefined) => boolean {
  const cache = new WeakMap<TaskRow, { readonly node: NodeRow | undefined; readonly isShown: boolean }>();
  return (task, node) => {
    const cached = cache.get(task);
    if (cached !== undefined && cached.node === node) {
      return cached.isShown;
    }
    const isShown = matchesView(task, node, view);
    cache.set(task, { node, isShown });
    return isShown;
  };
}

/** Shows the task and node counts, updated at most once per second. */
function TaskCount({ view, nodes }: { readonly view: MapView; readonly nodes: number }) {
  const t = useTranslations('map');
  const c = useTranslations('common');
  const { store } = useLive();
  const tasks = useThrottledTasks().filter((task) => occupiesNode(task));
  const isShown = useMemo(() => memoizedFilter(view), [view]);
  const nodeOf = ({ nodeId }: TaskRow) => (nodeId === undefined ? undefined : store.get('nodes', nodeId));
  if (view.terms.length === 0) {
    return <span className="text-muted figures">{t('counts', { ...countTasks(tasks, nodeOf), nodes })}</span>;
  }
  const shown = tasks.filter((task) => isShown(task, nodeOf(task))).length;
  return <span className="text-muted figures">{c('shownOf', { shown, total: tasks.length })}</span>;
}
