'use client';

import { useTranslations } from 'use-intl';

import type { NodeRow } from '../../live/rows.ts';
import { EventsTab } from '../history/events-tab.tsx';

/** What happened to the node, and the failures of tasks on it. */
export function NodeEvents({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('nodes');
  return <EventsTab of={{ node: node.id }} empty={t('noEvents')} />;
}
