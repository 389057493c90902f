'use client';

import { useTranslations } from 'use-intl';

import type { NodeRow } from '../../live/rows.ts';
import { EventsTab } from '../history/events-tab.tsx';

/** Tab that lists a node's events and the failures of its tasks. */
export function NodeEvents({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('nodes');
  return <EventsTab of={{ node: node.id }} empty={t('noEvents')} />;
}
