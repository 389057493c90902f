'use client';

import { useMemo, useState } from 'react';

import type { LogsSelect } from '@skep/contract';

import { useRows } from '../../live/live.tsx';
import { nodeRef } from '../../live/rows.ts';
import { selectOf, toText, type Chosen, type Question } from './sources.ts';

/** Returns the sorted names of all log sources. The result keeps its identity until a name changes. */
export function useKnown(): Chosen {
  const services = useRows('services');
  const stacks = useRows('stacks');
  const nodes = useRows('nodes');
  const text = JSON.stringify({
    services: services.map(({ spec }) => spec.name).toSorted(),
    stacks: stacks.map(({ name }) => name).toSorted(),
    nodes: nodes.map((node) => nodeRef(node, nodes)).toSorted(),
  } satisfies Chosen);
  return useMemo(() => JSON.parse(text) as Chosen, [text]);
}

interface Selection {
  /** The serialized query. The viewer keeps its lines while this is unchanged. */
  readonly chosen: string;
  /** Undefined while no selected source exists. */
  readonly select: LogsSelect | undefined;
}

/** Resolves a query to a selector as sources appear and disappear. `initial` applies until the sources are loaded. */
export function useSelection(question: Question, known: Chosen, first?: LogsSelect): Selection {
  const chosen = toText(question);
  const select = selectOf(question.chosen, known, question.withEnded);
  const [asked, setAsked] = useState<Selection>({ chosen, select: select ?? first });
  // Keep the selector when the last source is removed, so that its lines stay visible.
  const isOther = select !== undefined && JSON.stringify(select) !== JSON.stringify(asked.select);
  if (asked.chosen !== chosen || isOther) {
    setAsked({ chosen, select });
  }
  return asked;
}
