'use client';

import { useTranslations } from 'use-intl';

import { EventsTab } from '../history/events-tab.tsx';

/** Events of tasks have the name of their service. A stack or a node may have that name too. */
const KINDS = ['service', 'task'];

export function ServiceEvents({ name }: { readonly name: string }) {
  const t = useTranslations('service');
  return <EventsTab of={{ target: name, kind: KINDS }} empty={t('noEvents')} />;
}
