'use client';

import { useTranslations } from 'use-intl';

import type { Crumb } from '../ui/layout/page.tsx';
import { routes } from './routes.ts';

/** Returns the breadcrumbs that lead to a stack or a service. Either can be absent. */
export function useCrumbs(stack?: string, service?: string): readonly [Crumb, ...Crumb[]] {
  const t = useTranslations('shell.sections');
  return [
    { label: t('applications'), href: routes.overview() },
    ...(stack === undefined ? [] : [{ label: stack, href: routes.stack({ name: stack }) }]),
    ...(service === undefined ? [] : [{ label: service, href: routes.service({ name: service }) }]),
  ];
}
