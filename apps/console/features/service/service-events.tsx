'use client';

import { useTranslations } from 'use-intl';

import { EventsTab } from '../history/events-tab.tsx';

/** Task events carry their service's name. A stack or node can have the same name, so filter by kind. */
const KINDS = ['service', 'task'];

export function ServiceEvents({ name }: { readonly name: string }) {
  const t = useTranslations('service');
  return <EventsTab of={{ target: name, kind: KINDS }} empty={t('noEvents')} />;
}
