'use client';

import { useMemo } from 'react';

import { useAllTaskUsage } from '../../api/use-usage.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName } from '../../live/rows.ts';
import { useCrashLoopClock } from '../../live/task-state.ts';
import { countFieldValues } from '../../ui/lists/chips.ts';
import { parseFilter } from '../../ui/lists/filter.ts';
import { useStateLabel } from '../../ui/status/state-badge.tsx';
import type { ColourBy, MapView } from './tiles.ts';

/**
 * Returns the options shared by all cards. It is memoized on visible changes, because a new object re-renders every
 * card.
 */
export function useMapView(by: ColourBy, filter: string): MapView {
  const stateLabel = useStateLabel();
  const services = useRows('services');
  const nowMs = useCrashLoopClock();
  const isMeasured = by === 'cpu' || by === 'memory';
  const usage = useAllTaskUsage(isMeasured);
  // Creation order, so that a new service does not change the colors of the others.
  const order = useMemo(
    () =>
      services
        .toSorted((a, b) => a.createdAtMs - b.createdAtMs || (a.id < b.id ? -1 : 1))
        .map(({ id }) => id)
        .join(' '),
    [services],
  );
  const orderOf = useMemo(() => new Map(order.split(' ').map((id, at) => [id, at])), [order]);
  const versioned = by === 'version' ? services : undefined;
  const serviceOf = useMemo(
    () => (versioned === undefined ? undefined : new Map(versioned.map((service) => [service.id, service]))),
    [versioned],
  );
  const usageOf = useMemo(
    () => (isMeasured ? (id: string) => usage.of(id)?.usage : undefined),
    [isMeasured, usage],
  );
  const nodes = useRows('nodes')
    .map((node) => nodeName(node))
    .toSorted()
    .join(' ');
  const names = useMemo(
    () =>
      countFieldValues(
        nodes.split(' ').map((node) => ({ node })),
        ['node'],
      ),
    [nodes],
  );
  const terms = useMemo(() => parseFilter(filter), [filter]);
  return useMemo(
    () => ({ by, terms, names, stateLabel, nowMs, orderOf, serviceOf, usageOf }),
    [by, terms, names, stateLabel, nowMs, orderOf, serviceOf, usageOf],
  );
}
