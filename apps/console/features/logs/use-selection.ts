'use client';

import { useMemo, useState } from 'react';

import type { LogsSelect } from '@skep/contract';

import { useRows } from '../../live/live.tsx';
import { nodeRef } from '../../live/rows.ts';
import { selectOf, toText, type Chosen, type Question } from './sources.ts';

/** Names in order, as text, so that what is made of them changes only with them. */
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
  /** The question as text: the same one goes on with the lines that are here. */
  readonly chosen: string;
  /** Undefined while nothing that exists is chosen. */
  readonly select: LogsSelect | undefined;
}

/** What to ask for as names come and go. `first` stands until it is known what there is. */
export function useSelection(question: Question, known: Chosen, first?: LogsSelect): Selection {
  const chosen = toText(question);
  const select = selectOf(question.chosen, known, question.withEnded);
  const [asked, setAsked] = useState<Selection>({ chosen, select: select ?? first });
  // When the last of what was chosen is removed, its last lines stay on the page.
  const isOther = select !== undefined && JSON.stringify(select) !== JSON.stringify(asked.select);
  if (asked.chosen !== chosen || isOther) {
    setAsked({ chosen, select });
  }
  return asked;
}
