'use client';

import { useMemo, useState } from 'react';

import type { LogsSelect } from '@skep/contract';

import { useRows } from '../../live/live.tsx';
import { nodeRef } from '../../live/rows.ts';
import { selectOf, serializeQuery, type Sources, type SourceQuery } from './sources.ts';

/** Returns the sorted names of all log sources. The result keeps its identity until a name changes. */
export function useAvailableSources(): Sources {
  const services = useRows('services');
  const stacks = useRows('stacks');
  const nodes = useRows('nodes');
  const text = JSON.stringify({
    services: services.map(({ spec }) => spec.name).toSorted(),
    stacks: stacks.map(({ name }) => name).toSorted(),
    nodes: nodes.map((node) => nodeRef(node, nodes)).toSorted(),
  } satisfies Sources);
  return useMemo(() => JSON.parse(text) as Sources, [text]);
}

interface Selection {
  /** The serialized query. The viewer keeps its lines while this is unchanged. */
  readonly chosen: string;
  /** Undefined while no selected source exists. */
  readonly select: LogsSelect | undefined;
}

/** Resolves a query to a selector as sources appear and disappear. `initial` applies until the sources are loaded. */
export function useSelection(query: SourceQuery, available: Sources, initial?: LogsSelect): Selection {
  const chosen = serializeQuery(query);
  const select = selectOf(query.chosen, available, query.withEnded);
  const [selection, setSelection] = useState<Selection>({ chosen, select: select ?? initial });
  // Keep the selector when the last source is removed, so that its lines stay visible.
  const isChanged = select !== undefined && JSON.stringify(select) !== JSON.stringify(selection.select);
  if (selection.chosen !== chosen || isChanged) {
    setSelection({ chosen, select });
  }
  return selection;
}
